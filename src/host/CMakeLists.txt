drumlin_room(
  NAME host
  SOURCES address.cpp cgroups.cpp data_dir.cpp disk.cpp error.cpp files.cpp host.cpp mounts.cpp operator.cpp pool.cpp
          reactor.cpp reactor_runtime.cpp resolver.cpp signals.cpp sockets.cpp system.cpp
          user_file.cpp whole_files.cpp other_data_dir.cpp
  DEPS base runtime observe
  LIBS Threads::Threads)

# The one room with threads: clang proves its locking (mutex.h).
if(CMAKE_CXX_COMPILER_ID MATCHES Clang)
  target_compile_options(drumlin_host PRIVATE -Wthread-safety)
endif()
