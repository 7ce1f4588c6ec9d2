package trireme

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSettingsHaveThePrecedenceOfTheCommand(t *testing.T) {
	const contexts = `{"selected": "prod", "contexts": {"prod": {"endpoints": ["a:1", "b:1"],
		"tls": {"ca": "", "certificate": "", "key": ""}, "access_key_id": "SAVED", "secret_access_key": "s"}}}`
	path := filepath.Join(t.TempDir(), "contexts.json")
	if err := os.WriteFile(path, []byte(contexts), 0o600); err != nil {
		t.Fatal(err)
	}
	const key = " AWS_ACCESS_KEY_ID=OWN AWS_SECRET_ACCESS_KEY=s"
	for variables, want := range map[string]string{
		"":                                 "[a:1 b:1] SAVED true",
		key:                                "[a:1 b:1] OWN true",
		"TRIREME_CONTEXT=prod" + key:       "[a:1 b:1] SAVED true",
		"TRIREME_ENDPOINT=c:1":             "[c:1] <nil> false",
		"TRIREME_ENDPOINT=https://c:1/":    "[c:1] <nil> true",
		"TRIREME_ENDPOINT=https://c:1,d:1": "for all endpoints",
		"TRIREME_ENDPOINT=c":               "HOST:PORT",
		"TRIREME_CONTEXT=test":             "'test' does not exist",
		"AWS_ACCESS_KEY_ID=OWN":            "only one of",
	} {
		t.Run(variables, func(t *testing.T) {
			t.Setenv("TRIREME_CONTEXTS", path)
			for variable := range strings.FieldsSeq(variables) {
				name, value, _ := strings.Cut(variable, "=")
				t.Setenv(name, value)
			}
			var config Config
			security, err := config.resolve()
			got := fmt.Sprint(config.Endpoints, config.AccessKey, security != nil)
			if errors.Is(err, ErrInvalidArgument) {
				got = err.Error()
			}
			if !strings.Contains(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}
