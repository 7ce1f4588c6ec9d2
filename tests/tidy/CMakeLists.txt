trireme_test(tidy_test SOURCES tidy_test.cc)
trireme_seldom_called(tidy_test)
