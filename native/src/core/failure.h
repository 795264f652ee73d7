// The exceptions that the core throws for external failures.
#pragma once

#include <cerrno>
#include <stdexcept>
#include <string>
#include <system_error>
#include <utility>

namespace mycelium {

// A system call failed. `code().value()` is the errno, `syscall()` the name of the call.
class SystemFailure : public std::system_error {
 public:
  SystemFailure(int error, std::string syscall, const std::string& about)
      : std::system_error(error, std::generic_category(), about.empty() ? syscall : about),
        syscall_(std::move(syscall)) {}

  const std::string& syscall() const { return syscall_; }

 private:
  std::string syscall_;
};

// A failure with one of this project's codes (ERR_RAM_CHUNK, ...), on which callers may branch.
class CodedFailure : public std::runtime_error {
 public:
  CodedFailure(std::string code, const std::string& message)
      : std::runtime_error(message), code_(std::move(code)) {}

  const std::string& code() const { return code_; }

 private:
  std::string code_;
};

// Throws a SystemFailure for errno, so call it right after the failed call. `about` adds context.
[[noreturn]] inline void ThrowErrno(const char* syscall, const std::string& about = {}) {
  const int error = errno;
  throw SystemFailure(error, syscall, about.empty() ? syscall : syscall + (": " + about));
}

}  // namespace mycelium
