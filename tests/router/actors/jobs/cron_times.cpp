// Reads lines of `MINUTE<tab>EXPRESSION`, and prints the next three due minutes of each,
// or `none`. Minutes are those since 1970, in UTC.
#include "router/actors/jobs/cron.hpp"

#include <chrono>
#include <iostream>
#include <string>

int main() {
  using minutes = std::chrono::duration<long long, std::ratio<60>>;
  for (auto line = std::string{}; std::getline(std::cin, line);) {
    const auto tab = line.find('\t');
    const auto when = troupe::jobs::cron_expression::parse(line.substr(tab + 1));
    if (!when) {
      std::cout << "none\n";
      continue;
    }
    auto time = std::chrono::local_seconds{minutes{std::stoll(line)}};
    for (const auto* end : {" ", " ", "\n"}) {
      time = when->next_after(time);
      std::cout << std::chrono::floor<minutes>(time.time_since_epoch()).count() << end;
    }
  }
}
