# How sources are grouped and optimized (docs/internals/contributing.md#builds).

# Most of a file's compile time goes into the headers and templates that it shares
# with other files, so all files of a target are compiled as one unit. They
# therefore cannot reuse the name of a constant or function.
option(TRIREME_UNITY "Compile several files of a target together" ON)
set(TRIREME_UNIT_FILES 0 CACHE STRING "The files in a unit; 0 is a whole target")
set(CMAKE_UNITY_BUILD ${TRIREME_UNITY})
set(CMAKE_UNITY_BUILD_BATCH_SIZE ${TRIREME_UNIT_FILES})

# A large unit takes about 3 GiB, so memory can allow fewer compilers than cores.
if(PROJECT_IS_TOP_LEVEL AND TRIREME_UNITY AND TRIREME_UNIT_FILES EQUAL 0)
  cmake_host_system_information(RESULT memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
  math(EXPR compilers "(${memory_mib} + 2048) / 4096")
  cmake_host_system_information(RESULT cores QUERY NUMBER_OF_LOGICAL_CORES)
  if(compilers LESS 1)
    set(compilers 1)
  elseif(compilers GREATER cores)
    set(compilers ${cores})
  endif()
  set_property(GLOBAL APPEND PROPERTY JOB_POOLS compilers=${compilers})
  set(CMAKE_JOB_POOL_COMPILE compilers)
endif()

# trireme_sources(<variable> <pattern>...) lists the .cc files that match, in and
# below the named directories. It leaves out those that an earlier call in this
# directory has listed.
function(trireme_sources variable)
  get_property(taken DIRECTORY PROPERTY TRIREME_TAKEN_SOURCES)
  set(sources)
  foreach(pattern ${ARGN})
    file(GLOB_RECURSE files CONFIGURE_DEPENDS ${pattern}.cc)
    list(REMOVE_ITEM files ${taken} ${sources} "")
    if(NOT files)
      message(FATAL_ERROR "No further source file matches ${pattern}.cc")
    endif()
    list(APPEND sources ${files})
  endforeach()
  set_property(DIRECTORY APPEND PROPERTY TRIREME_TAKEN_SOURCES ${sources})
  set(${variable} ${sources} PARENT_SCOPE)
endfunction()

# For code that does no work for each record. It is quicker to build. GCC's
# guesses about uninitialized variables need more optimization.
set(cold -Og $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
set(TRIREME_COLD_OPTIONS "$<$<CONFIG:Release>:${cold}>")
function(trireme_seldom_called)
  foreach(target ${ARGN})
    target_compile_options(${target} PRIVATE "${TRIREME_COLD_OPTIONS}")
    if(TARGET trireme_cold_headers)
      target_precompile_headers(${target} REUSE_FROM trireme_cold_headers)
    endif()
  endforeach()
endfunction()

# The linker keeps the first copy of each template and inline function. This puts
# the optimized copies of these targets before those of seldom called code.
function(trireme_link_first program)
  foreach(target ${ARGN})
    target_sources(${program} PRIVATE $<TARGET_OBJECTS:${target}>)
  endforeach()
endfunction()
