// A small Lambda runtime client in Python, for tests that need a handler.
#ifndef TRIREME_TESTS_UNIT_PROTO_COMMON_PROCESSES_TEST_RUNTIME_H_
#define TRIREME_TESTS_UNIT_PROTO_COMMON_PROCESSES_TEST_RUNTIME_H_

#include <string>
#include <vector>

namespace trireme {

// The command that runs `code`, which defines handle(event), and then serves
// events. The result of handle is posted unless it is None.
inline std::vector<std::string> TestRuntime(const std::string& code) {
  const std::string before = R"(
import http.client, json, os, signal, sys
api = http.client.HTTPConnection(os.environ["AWS_LAMBDA_RUNTIME_API"])
def call(path, body=None, method="POST", **options):
    api.request(method, "/2018-06-01/runtime/" + path, body, **options)
    response = api.getresponse()
    response.body = response.read()
    return response
def post(what, body, **options):
    return call(f"invocation/{request_id}/{what}", body, **options).status
)";
  const std::string after = R"(
while True:
    given = call("invocation/next", method="GET")
    request_id = given.getheader("Lambda-Runtime-Aws-Request-Id")
    result = handle(given.body.decode())
    if result is not None:
        post("response", str(result))
)";
  return {"/usr/bin/python3", "-IS", "-c", before + code + after};
}

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_PROTO_COMMON_PROCESSES_TEST_RUNTIME_H_
