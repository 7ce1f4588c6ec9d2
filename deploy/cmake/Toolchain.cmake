# Language level, warnings, sanitizers, output places.
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()
# CHECKs are ours and always on; frame pointers keep profiles readable.
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -DNDEBUG -fno-omit-frame-pointer")

# A compiler whose memory stands in huge pages needs an eighth less time.
set(CMAKE_CXX_COMPILER_LAUNCHER
    ${CMAKE_COMMAND} -E env GLIBC_TUNABLES=glibc.malloc.hugetlb=1)
find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM)
  list(APPEND CMAKE_CXX_COMPILER_LAUNCHER
       CCACHE_SLOPPINESS=pch_defines,time_macros
       CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1
       CCACHE_IGNOREOPTIONS=--param=ggc-*
       ${CCACHE_PROGRAM})
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # A fifth of the compiler's time is spent on collecting garbage, for less than
  # a gigabyte: it collects beyond that only.
  add_compile_options(--param=ggc-min-heapsize=1000000
    --param=ggc-min-expand=100)
  # So that ccache knows the precompiled headers that a file uses.
  add_compile_options(-fpch-preprocess)
endif()

# gold is part of binutils, and links four times as fast as the default linker.
if(PROJECT_IS_TOP_LEVEL)
  include(CheckLinkerFlag)
  check_linker_flag(CXX -fuse-ld=gold HAS_GOLD)
  if(HAS_GOLD)
    add_link_options(-fuse-ld=gold)
  endif()
endif()

# Warnings are errors only with the compiler that CI uses. Every new compiler has
# new warnings, which must not stop a user's build.
set(is_compiler_of_ci OFF)
if(PROJECT_IS_TOP_LEVEL AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND
   CMAKE_CXX_COMPILER_VERSION MATCHES "^12\\.")
  set(is_compiler_of_ci ON)
endif()
option(TRIREME_WERROR "Treat warnings as errors" ${is_compiler_of_ci})

# Applied to our own targets only: generated and foreign code is not ours.
add_library(trireme_warnings INTERFACE)
# Members have default initializers: leaving some out is meant.
target_compile_options(trireme_warnings INTERFACE -Wall -Wextra
  -Wno-missing-field-initializers
  # Headers that do not fit are read anew, which only takes longer.
  -Wno-error=invalid-pch
  $<$<BOOL:${TRIREME_WERROR}>:-Werror>
  # Current libraries deprecate calls that have no successor in Debian's.
  $<$<NOT:$<BOOL:${TRIREME_WERROR}>>:-Wno-deprecated-declarations>
  # GCC takes each coroutine with a lambda in a unity build for a mistake.
  $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>
  $<$<CXX_COMPILER_ID:Clang>:-Wthread-safety>)

set(TRIREME_SANITIZE "" CACHE STRING "address,undefined or thread")
if(TRIREME_SANITIZE)
  add_compile_options(-O1 -g1 -fsanitize=${TRIREME_SANITIZE}
                      -fno-sanitize-recover=all)
  # Checks indexes and empty optionals, which the sanitizers do not see.
  add_compile_definitions(_GLIBCXX_ASSERTIONS)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # Seen through the instrumentation, an empty optional looks uninitialized.
    # Asio has memory fences, which ThreadSanitizer ignores.
    # At -O1, GCC does not see that Asio's coroutine allocator frees what it gave.
    add_compile_options(-Wno-maybe-uninitialized -Wno-tsan
                        -Wno-mismatched-new-delete)
  endif()
  add_link_options(-fsanitize=${TRIREME_SANITIZE})
endif()

# With clang: coverage everywhere, for the libFuzzer targets of tests/fuzz.
option(TRIREME_FUZZ "Build the libFuzzer targets (clang only)" OFF)
if(TRIREME_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()

# The same for all, as precompiled headers want it.
add_compile_options(-pthread)

include_directories(${PROJECT_SOURCE_DIR})
