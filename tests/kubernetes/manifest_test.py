#!/usr/bin/env python3
"""The manifest fits the schemas of Kubernetes, of an old release and a new one,
and would not with a word misspelt.

    tests/kubernetes/manifest_test.py build/compat/python

The folder is where tests/compat/install puts kubernetes-validate, which has the
schemas in it.
"""

import pathlib
import sys

sys.path.insert(0, sys.argv[1])
import kubernetes_validate
import yaml

RELEASES = ["1.25", "1.37"]
MISSPELT = {
    "readinessProbe:": "readinesProbe:",
    "clusterIP:": "clusterIp:",
    "kind: StatefulSet": "kind: StatefullSet",
    "maxUnavailable:": "maxUnavailible:",
}


def check(text):
    """Returns how many resources there are, all of which are right."""
    resources = list(yaml.safe_load_all(text))
    for resource in resources:
        for release in RELEASES:
            kubernetes_validate.validate(resource, release, strict=True)
    return len(resources)


manifest = (
    pathlib.Path(__file__).parents[2] / "deploy/kubernetes/trireme.yaml"
).read_text()
print(check(manifest), "resources are right")
for word, wrong in MISSPELT.items():
    assert word in manifest, word
    try:
        check(manifest.replace(word, wrong))
    except (
        kubernetes_validate.ValidationError,
        kubernetes_validate.SchemaNotFoundError,
    ) as error:
        print("refused:", getattr(error, "message", error))
    else:
        sys.exit(f"{wrong} is not noticed")
