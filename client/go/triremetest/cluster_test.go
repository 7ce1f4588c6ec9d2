//go:build unix

package triremetest

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

func TestAClusterAvoidsATakenPortIsSmallAndRemovesItsData(t *testing.T) {
	t.Setenv("TRIREME_CONTEXT", "missing")
	t.Setenv("TRIREME_TLS_CA", "missing")
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer taken.Close()
	attempts := 0
	cluster, err := launch(func() (string, error) {
		if attempts++; attempts == 1 {
			return taken.Addr().String(), nil
		}
		return freeEndpoint()
	}, nil)
	check(t, err)
	defer cluster.Close()
	check(t, cluster.Client.CreateStream(t.Context(), "orders", 4))
	var bytes int64
	check(t, filepath.WalkDir(cluster.directory, func(path string, _ fs.DirEntry, _ error) error {
		if info, err := os.Stat(path); err == nil { // The nodes remove files too.
			bytes += 512 * info.Sys().(*syscall.Stat_t).Blocks
		}
		return nil
	}))
	check(t, cluster.Close())
	if attempts < 2 || bytes > 20<<20 || exists(cluster.directory) {
		t.Error(attempts, bytes, cluster.directory)
	}
}

func TestAnErrorNamesItsCause(t *testing.T) {
	if _, err := Launch("--no-such-flag"); !strings.Contains(fmt.Sprint(err), "no-such-flag") {
		t.Error(err)
	}
	t.Setenv("TRIREMED", "")
	t.Setenv("PATH", t.TempDir())
	if _, err := Launch(); !strings.Contains(fmt.Sprint(err), "set TRIREMED") {
		t.Error(err)
	}
}

func TestAKilledTestLeavesNothingBehind(t *testing.T) {
	if os.Getenv("TRIREMETEST_VICTIM") != "" {
		fmt.Println(Start(t).directory)
		_, _ = os.Stdin.Read(make([]byte, 1))
		return
	}
	victim := exec.Command(os.Args[0], "-test.run", t.Name())
	victim.Env = append(os.Environ(), "TRIREMETEST_VICTIM=1")
	_, err := victim.StdinPipe()
	check(t, err)
	output, err := victim.StdoutPipe()
	check(t, err)
	check(t, victim.Start())
	line, _ := bufio.NewReader(output).ReadString('\n')
	directory := strings.TrimSpace(line)
	hasStarted := exists(directory)
	check(t, victim.Process.Kill())
	if _ = victim.Wait(); !hasStarted {
		t.Fatal(line)
	}
	// The directory is removed after the node has exited.
	for polls, deadline := time.Tick(10*time.Millisecond), time.After(time.Minute); exists(directory); {
		select {
		case <-polls:
		case <-deadline:
			t.Fatal(directory, "still exists")
		}
	}
}

func BenchmarkStart(b *testing.B) {
	for b.Loop() {
		cluster, err := Launch()
		if b.StopTimer(); err != nil || cluster.Close() != nil {
			b.Fatal(err)
		}
		b.StartTimer()
	}
}
