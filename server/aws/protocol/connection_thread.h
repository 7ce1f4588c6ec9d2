// Takes a coroutine back to the thread of its request's connection.
#ifndef TRIREME_SERVER_AWS_PROTOCOL_CONNECTION_THREAD_H_
#define TRIREME_SERVER_AWS_PROTOCOL_CONNECTION_THREAD_H_

#include <memory>
#include <utility>

#include "proto/common/http/http_exchange.h"
#include "server/base/api/task.h"

namespace trireme {

inline Task<> EnterConnectionThread(std::shared_ptr<HttpExchange> exchange) {
  // It shares the exchange, because the request may end before Post returns.
  auto begin = [exchange = std::move(exchange)](Resume<> resume) {
    exchange->Post(std::move(resume));
  };
  co_await Suspend(begin);
}

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_PROTOCOL_CONNECTION_THREAD_H_
