// An order reserves an item, waits for the buyer's approval, charges the card, and ships. If a step
// fails, or the order is cancelled before it ships, the earlier steps are undone.

#include "checkout.troupe.h"

#include <chrono>
#include <cstdlib>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>

#include <curl/curl.h>
#include <google/protobuf/util/json_util.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

using namespace checkout;
using namespace std::chrono_literals;
using google::protobuf::Empty;
using troupe::result;

class order final : public Order {
  result<Receipt> Checkout(troupe::flow& flow, const Purchase& x) override {
    const auto bill = co_await flow.step("reserve", stock_.Reserve(x));
    auto sold = co_await troupe::outcome_of(sell(flow, x, bill));
    if (!sold)
      co_await flow.step("release", stock_.Release(x));
    co_return sold;
  }

  result<Receipt> sell(troupe::flow& flow, const Purchase& x, const Bill& bill) {
    co_await flow.signal("approved", 15min);
    auto shipped = co_await troupe::outcome_of(charge_and_ship(flow, x, bill));
    if (!shipped)
      co_await flow.step("refund", payments_.Refund(bill));
    co_return shipped;
  }

  result<Receipt>
  charge_and_ship(troupe::flow& flow, const Purchase& x, const Bill& bill) {
    const auto receipt = co_await flow.step("charge", payments_.Charge(bill));
    co_await flow.step("ship", stock_.Ship(x));
    co_return receipt;
  }

  result<Empty> Approve(const OrderId&) override {
    co_await troupe::send_signal(*this, &Order::client::Checkout, "approved");
    co_return Empty{};
  }

  Stock::client stock_{*this};
  Payments::client payments_{*this};
};

class stock final : public Stock {
  result<Shelf> Add(const Supply& x) override {
    shelf_.change().set_available(shelf_->available() + x.count());
    shelf_.change().set_cents(x.cents());
    return *shelf_;
  }

  result<Shelf> Read(const Supply&) override { return *shelf_; }

  result<Bill> Reserve(const Purchase& x) override {
    if (shelf_->available() == 0)
      return troupe::fail("sold_out", "there is no " + key() + " left");
    shelf_.change().set_available(shelf_->available() - 1);
    shelf_.change().set_reserved(shelf_->reserved() + 1);
    auto bill = Bill{};
    bill.set_order(x.order());
    bill.set_card(x.card());
    bill.set_cents(shelf_->cents());
    return bill;
  }

  result<Shelf> Release(const Purchase&) override {
    shelf_.change().set_reserved(shelf_->reserved() - 1);
    shelf_.change().set_available(shelf_->available() + 1);
    return *shelf_;
  }

  result<Shelf> Ship(const Purchase&) override {
    shelf_.change().set_reserved(shelf_->reserved() - 1);
    shelf_.change().set_shipped(shelf_->shipped() + 1);
    return *shelf_;
  }

  troupe::state<Shelf> shelf_{*this};
};

std::string variable(const char* name, const char* otherwise) {
  const auto* value = std::getenv(name);
  return value != nullptr ? value : otherwise;
}

template <class Message>
Message from_json(const std::string& text) {
  auto options = google::protobuf::util::JsonParseOptions{};
  options.ignore_unknown_fields = true;
  auto message = Message{};
  if (!google::protobuf::util::JsonStringToMessage(text, &message, options).ok())
    throw std::runtime_error{"the payment server has sent no " + message.GetTypeName()};
  return message;
}

struct response {
  long status = 0; // 0: there is none.
  std::string body;
};

std::size_t append_body(char* bytes, std::size_t, std::size_t count, void* to) {
  static_cast<std::string*>(to)->append(bytes, count);
  return count;
}

// Blocks until the server has answered.
response
http_post(const std::string& url, const std::string& key, const std::string& body) {
  auto got = response{};
  auto* headers = curl_slist_append(nullptr, ("Idempotency-Key: " + key).c_str());
  auto* request = curl_easy_init();
  curl_easy_setopt(request, CURLOPT_URL, url.c_str());
  curl_easy_setopt(request, CURLOPT_HTTPHEADER, headers);
  curl_easy_setopt(request, CURLOPT_POSTFIELDS, body.c_str());
  curl_easy_setopt(request, CURLOPT_TIMEOUT, 240L);
  curl_easy_setopt(request, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(request, CURLOPT_WRITEFUNCTION, append_body);
  curl_easy_setopt(request, CURLOPT_WRITEDATA, &got.body);
  if (curl_easy_perform(request) == CURLE_OK)
    curl_easy_getinfo(request, CURLINFO_RESPONSE_CODE, &got.status);
  curl_easy_cleanup(request);
  curl_slist_free_all(headers);
  return got;
}

class payments final : public Payments {
  result<Receipt> Charge(const Bill& x) override {
    const auto body = co_await post("/charges", x);
    auto receipt = from_json<Receipt>(body);
    receipt.set_cents(x.cents());
    co_return receipt;
  }

  result<Empty> Refund(const Bill& x) override {
    co_await post("/refunds", x);
    co_return Empty{};
  }

  // After an exception, troupe tries again, with the same message id.
  result<std::string> post(const char* path, const Bill& x) {
    auto body = std::string{};
    static_cast<void>(google::protobuf::util::MessageToJsonString(x, &body));
    auto answer = troupe::future<response>{*this};
    std::thread{[to = answer.promise(), url = url_ + path,
                 id = troupe::message_id_of(*this), body] {
      to.deliver(http_post(url, id, body));
    }}.detach();
    const auto got = co_await answer;
    if (got.status == 402)
      co_return troupe::fail("declined", "the card is declined");
    if (got.status != 200)
      throw std::runtime_error{
        "the payment server's status is " + std::to_string(got.status)};
    co_return got.body;
  }

  std::string url_ = variable("PAYMENTS_URL", "http://127.0.0.1:8090");
};

// Returns the HMAC-SHA256 of `body`, in hex.
std::string signature_of(const std::string& body, const std::string& secret) {
  unsigned char digest[32] = {};
  HMAC(
    EVP_sha256(), secret.data(), static_cast<int>(secret.size()),
    reinterpret_cast<const unsigned char*>(body.data()), body.size(), digest, nullptr);
  auto text = std::string{};
  for (const auto x : digest)
    text += {"0123456789abcdef"[x / 16], "0123456789abcdef"[x % 16]};
  return text;
}

class webhook final : public Webhook {
  result<troupe::http::Response> Receive(const troupe::http::Request& x) override {
    auto reply = troupe::http::Response{};
    reply.set_status(is_signed(x) ? 204 : 403);
    if (reply.status() == 204)
      later(orders_.Approve(from_json<OrderId>(x.body())));
    return reply;
  }

  bool is_signed(const troupe::http::Request& x) const {
    const auto expected = signature_of(x.body(), secret_);
    for (const auto& field : x.fields())
      if (field.name() == "x-signature")
        return !secret_.empty() && field.value().size() == expected.size()
               && CRYPTO_memcmp(field.value().data(), expected.data(), expected.size())
                    == 0;
    return false;
  }

  std::string secret_ = variable("WEBHOOK_SECRET", "");
  Order::client orders_{*this};
};

// The test adds a fake of the payments.
troupe::app app_without_payments() {
  return troupe::app{"checkout"}.serve<order>().serve<stock>().serve<webhook>();
}

int main(int argc, char** argv) {
  return app_without_payments().serve<payments>().run(argc, argv);
}
