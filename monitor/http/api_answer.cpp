#include "monitor/http/api_answer.hpp"

#include "actors/parts/command.hpp"
#include "router/calls/service_http.hpp"

namespace troupe::monitor {

api_answer answer_of(const error& why) {
  return answer_of(why, router::status_of(code_of(why)));
}

api_answer answer_of(const error& why, unsigned status) {
  return {
    status, parts::json_object(
              {{"code", to_string(code_of(why))}, {"message", sentence_of(why)}})};
}

std::string body_of(const api_answer& x) {
  return x.status == 200 ? x.json + "\n" : R"({"error":)" + x.json + "}\n";
}

} // namespace troupe::monitor
