/// The steps of a decision, as text for people.
#pragma once

#include <string>
#include <utility>
#include <vector>

namespace troupe::router {

class explanation {
public:
  /// @param subject What the step is about: "providers", "health".
  void add(std::string subject, std::string text) {
    steps_.push_back({std::move(subject), std::move(text)});
  }

  /// One line for each step, in columns.
  [[nodiscard]] std::string text() const;

private:
  struct step {
    std::string subject;
    std::string text;
  };
  std::vector<step> steps_;
};

} // namespace troupe::router
