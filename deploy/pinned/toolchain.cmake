# The pinned preset's compiler and libraries. Nothing is taken from the system.
cmake_path(SET TRIREME_PINNED NORMALIZE
           ${CMAKE_CURRENT_LIST_DIR}/../../build-pinned/libraries)
if(NOT EXISTS ${TRIREME_PINNED}/pinned.txt)
  message(FATAL_ERROR "The pinned libraries are missing. Run deploy/pinned/install.")
endif()

set(tools ${TRIREME_PINNED}/bin)
set(CMAKE_C_COMPILER ${tools}/${CMAKE_HOST_SYSTEM_PROCESSOR}-conda-linux-gnu-gcc)
set(CMAKE_CXX_COMPILER ${tools}/${CMAKE_HOST_SYSTEM_PROCESSOR}-conda-linux-gnu-g++)
set(CMAKE_MAKE_PROGRAM ${tools}/ninja CACHE FILEPATH "")
set(CMAKE_CXX_FLAGS_INIT -fstack-protector-strong)
set(CMAKE_EXE_LINKER_FLAGS_INIT -Wl,--as-needed,--gc-sections,-z,relro,-z,now)
set(CMAKE_CXX_STANDARD_INCLUDE_DIRECTORIES ${TRIREME_PINNED}/include)
# The compiler would otherwise find the system's gold.
set(HAS_GOLD OFF)

set(CMAKE_PREFIX_PATH ${TRIREME_PINNED})
set(CMAKE_FIND_ROOT_PATH ${TRIREME_PINNED})
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
set(ENV{PKG_CONFIG_LIBDIR} ${TRIREME_PINNED}/lib/pkgconfig)
