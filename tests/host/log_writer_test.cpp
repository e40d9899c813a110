#include "host/log_writer.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <string>
#include <thread>
#include <utility>

namespace drumlin::host {
namespace {

struct LogPipe {
  LogPipe() {
    std::array<int, 2> ends{};
    EXPECT_EQ(::pipe2(ends.data(), O_CLOEXEC), 0);
    reader = Fd(ends[0]);
    log = LogWriter::start(Fd(ends[1])).value();
  }
  // Ends the log, and returns all that it has written.
  std::string drain() {
    std::string out;
    std::thread reading([&] {
      std::array<char, 4096> buffer{};
      for (ssize_t n = 0; (n = ::read(reader.get(), buffer.data(), buffer.size())) > 0;)
        out.append(buffer.data(), static_cast<size_t>(n));
    });
    log.reset();
    reading.join();
    return out;
  }

  Fd reader;
  std::shared_ptr<LogWriter> log;
};

TEST(LogWriter, DropsAndCountsWhatAPipeDoesNotTakeAndKeepsTheRestInOrder) {
  constexpr size_t kLines = 5000;
  const auto line = [](size_t n) { return std::to_string(10'000 + n) + std::string(994, 'x'); };
  LogPipe pipe;
  for (size_t n = 0; n < kLines; ++n)
    pipe.log->write(line(n));
  const uint64_t dropped = pipe.log->dropped();
  EXPECT_GT(dropped, 0U);
  const std::string text = pipe.drain();
  ASSERT_EQ(text.size(), (kLines - dropped) * 1000);
  EXPECT_GE(text.size(), LogWriter::kMaxQueuedBytes - 1000);
  EXPECT_TRUE(text.starts_with(line(0) + "\n" + line(1) + "\n"));
  for (size_t at = 1000; at < text.size(); at += 1000)
    ASSERT_LT(text.substr(at - 1000, 5), text.substr(at, 5));
}

TEST(LogWriter, SurvivesAReaderThatHasGone) {
  LogPipe pipe;
  pipe.reader = Fd();
  pipe.log->write("one");
  while (pipe.log->dropped() == 0)
    std::this_thread::yield();
  EXPECT_EQ(pipe.log->dropped(), 1U);
}

}  // namespace
}  // namespace drumlin::host
