// Keeps the node's files from other users of the machine
// (docs/operate/security.md#secrets-on-disk).
#ifndef TRIREME_SERVER_DAEMON_FILE_MODES_H_
#define TRIREME_SERVER_DAEMON_FILE_MODES_H_

#include <string>

namespace trireme {

// Sets the process's umask, so that new directories get mode 0700 and new files
// 0600, and takes all access of others from what is in `data_directory`
// already. It leaves out `shared_directory`, which may be empty, and follows no
// link inside. What it cannot change is logged.
void MakeDataPrivate(const std::string& data_directory,
                     const std::string& shared_directory);

// For a file that holds keys. Its group may read it. It warns only once.
void WarnIfOthersCanRead(const std::string& path);

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_FILE_MODES_H_
