trireme_test(tidy_test SOURCES tidy_test.cc)
gtest_discover_tests(tidy_test DISCOVERY_TIMEOUT 60)
trireme_seldom_called(tidy_test)
