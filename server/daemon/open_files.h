// How many files and connections the process may have open, and how they are
// shared out: connections are refused before storage finds no file for a log.
#ifndef TRIREME_SERVER_DAEMON_OPEN_FILES_H_
#define TRIREME_SERVER_DAEMON_OPEN_FILES_H_

namespace trireme {

struct OpenFiles {
  // A connection whose descriptor is this or above is refused
  // (replication/transport/grpc_listener.h). Peers find room when clients do
  // not.
  int clients_max = 0;
  int peers_max = 0;
};

// Raises the process's limit as far as it may, and says in the log what is left
// for connections beside `stores` nodes' files.
OpenFiles ShareOutOpenFiles(int stores);

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_OPEN_FILES_H_
