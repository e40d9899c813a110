#include "host/net/child_listeners.h"

#include <sys/socket.h>

#include <array>
#include <cstring>

namespace drumlin::host {
namespace {

// NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables): it is one for the process
int socket_to_parent = -1;

// One byte, with room for one descriptor.
struct DescriptorMessage {
  DescriptorMessage() {
    header.msg_iov = &data;
    header.msg_iovlen = 1;
    header.msg_control = control.data();
    header.msg_controllen = control.size();
  }
  DescriptorMessage(const DescriptorMessage&) = delete;
  DescriptorMessage& operator=(const DescriptorMessage&) = delete;

  msghdr header{};
  char byte = 0;
  iovec data{&byte, 1};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
};

bool has_stopped_listening(const Fd& socket) {
  int listens = 0;
  socklen_t length = sizeof listens;
  return ::getsockopt(socket.get(), SOL_SOCKET, SO_ACCEPTCONN, &listens, &length) != 0 ||
         listens == 0;
}

}  // namespace

void ChildListeners::collect() {
  for (;;) {
    DescriptorMessage message;
    if (::recvmsg(from_child_.get(), &message.header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC) <= 0) return;
    const cmsghdr* const rights = CMSG_FIRSTHDR(&message.header);
    if (rights == nullptr) continue;
    int listener = -1;
    std::memcpy(&listener, CMSG_DATA(rights), sizeof listener);
    std::erase_if(listeners_, has_stopped_listening);
    listeners_.emplace_back(listener);
  }
}

void ChildListeners::shut_down() {
  collect();
  for (const Fd& listener : listeners_)
    (void)::shutdown(listener.get(), SHUT_RDWR);
  listeners_.clear();
}

void share_listeners_with_parent(int to_parent) {
  socket_to_parent = to_parent;
}

void share_listener(int listener) {
  if (socket_to_parent < 0) return;
  DescriptorMessage message;
  cmsghdr* const rights = CMSG_FIRSTHDR(&message.header);
  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  rights->cmsg_len = CMSG_LEN(sizeof listener);
  std::memcpy(CMSG_DATA(rights), &listener, sizeof listener);
  (void)::sendmsg(socket_to_parent, &message.header, MSG_DONTWAIT | MSG_NOSIGNAL);
}

}  // namespace drumlin::host
