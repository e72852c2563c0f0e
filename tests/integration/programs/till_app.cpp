// A shop in which each purchase is followed by two messages between entities. No method notices
// a repetition, so the books add up only if each message is executed exactly once.
#include <chrono>
#include <cstdlib>
#include <string>

#include <till.troupe.h>
#include <troupe/app.hpp>
#include <troupe/entity.hpp>
#include <troupe/failed_message.hpp>

namespace {

class item final : public till::Item {
  troupe::result<till::Books> Buy(const till::Order& x) override {
    books_.change().set_sold(books_->sold() + 1);
    orders_.put(std::to_string(books_->sold()), x);
    later(accounts_.Charge(x));
    return *books_;
  }

  troupe::result<till::Books> Confirm(const till::Order&) override {
    books_.change().set_confirmed(books_->confirmed() + 1);
    return *books_;
  }

  troupe::result<till::Books> Read(const till::Order&) override {
    auto result = *books_;
    const auto last = co_await orders_.get(std::to_string(result.sold()));
    const auto next = co_await orders_.get(std::to_string(result.sold() + 1));
    result.set_orders_match(last.has_value() == (result.sold() > 0) && !next);
    co_return result;
  }

  troupe::state<till::Books> books_{*this};
  troupe::rows<till::Order> orders_{*this, "order"};
  till::Account::client accounts_{*this};
};

class account final : public till::Account {
  troupe::result<till::Books> Charge(const till::Order& x) override {
    books_.change().set_charged(books_->charged() + 1);
    later(items_.Confirm(x));
    return *books_;
  }

  troupe::result<till::Books> Read(const till::Order&) override { return *books_; }

  troupe::state<till::Books> books_{*this};
  till::Item::client items_{*this};
};

/// What a careless upgrade makes of `account`: field 1 of its state is a text.
class retyped_account final : public till::Account {
  troupe::result<till::Books> Charge(const till::Order&) override {
    return till::Books{};
  }
  troupe::result<till::Books> Read(const till::Order&) override { return till::Books{}; }

  troupe::state<till::Order> books_{*this};
};

class basket final : public till::Basket {
  troupe::result<till::Books> Hold(const till::Delay& x) override {
    later(self_.Charge(x), troupe::in(std::chrono::milliseconds{x.ms()}), "hold");
    holds_.put("last", x);
    return *books_;
  }
  troupe::result<till::Books> Charge(const till::Delay&) override {
    books_.change().set_charged(books_->charged() + 1);
    return *books_;
  }
  troupe::result<till::Books> Forget(const till::Delay&) override {
    erase();
    return *books_;
  }
  troupe::result<till::Books> Read(const till::Delay&) override { return *books_; }

  troupe::state<till::Books> books_{*this};
  troupe::rows<till::Delay> holds_{*this, "hold"};
  till::Basket::client self_{*this};
};

class till_sender final : public till::Sender {
  troupe::result<till::Books> Send(const till::Delay& x) override {
    auto number = till::Number{};
    number.set_buyer(x.buyer());
    for (auto i = 0; i < 2; ++i) {
      books_.change().set_sold(books_->sold() + 1);
      number.set_value(books_->sold());
      later(receivers_.Take(number));
    }
    return *books_;
  }
  troupe::result<till::Books> Offend(const till::Delay& x) override {
    later(receivers_.Refuse(x));
    later(receivers_.Refuse(x), troupe::on_failure(self_.Undo(x)));
    return *books_;
  }
  troupe::result<till::Books> Remind(const till::Delay& x) override {
    const auto when = troupe::in(std::chrono::milliseconds{x.ms()});
    later(self_.Refuse(x), when, "own", troupe::on_failure(self_.Undo(x)));
    later(receivers_.Refuse(x), when, troupe::on_failure(self_.Undo(x)));
    return *books_;
  }
  troupe::result<till::Books> Refuse(const till::Delay&) override {
    return troupe::fail("no", "refused");
  }
  troupe::result<till::Books> Undo(const till::Delay& x) override {
    const auto failed = troupe::failed_message_of(*this);
    if (
      !failed || failed->method != "Refuse" || failed->why.code != "no"
      || failed->request<till::Delay>().SerializeAsString() != x.SerializeAsString())
      return troupe::fail("surprise", "this is not the message that was sent");
    books_.change().set_charged(books_->charged() + 1);
    return *books_;
  }
  troupe::result<till::Books> Read(const till::Delay&) override { return *books_; }

  troupe::state<till::Books> books_{*this};
  till::Sender::client self_{*this};
  till::Receiver::client receivers_{*this};
};

class till_receiver final : public till::Receiver {
  troupe::result<till::Books> Take(const till::Number& x) override {
    books_.change().set_sold(books_->sold() + 1);
    if (x.value() == books_->sold())
      books_.change().set_confirmed(books_->confirmed() + 1);
    return *books_;
  }
  troupe::result<till::Books> Refuse(const till::Delay&) override {
    return troupe::fail("no", "refused");
  }
  troupe::result<till::Books> Read(const till::Delay&) override { return *books_; }

  troupe::state<till::Books> books_{*this};
};

class till_counter final : public till::Counter {
  troupe::result<till::Books> Count(const till::Order&) override {
    books_.set_sold(books_.sold() + 1);
    return books_;
  }

  till::Books books_;
};

} // namespace

int main(int argc, char** argv) {
  if (std::getenv("TILL_RECEIVERS") != nullptr)
    return troupe::app{"till"}.serve<till_sender>().serve<till_receiver>().run(
      argc, argv);
  if (std::getenv("TILL_SENDERS") != nullptr)
    return troupe::app{"till"}.serve<till_sender>().run(argc, argv);
  if (std::getenv("TILL_TIMERS") != nullptr)
    return troupe::app{"till"}.serve<basket>().serve<account>().serve<till_counter>().run(
      argc, argv);
  if (std::getenv("TILL_RETYPED") != nullptr)
    return troupe::app{"till"}.serve<item>().serve<retyped_account>().run(argc, argv);
  return troupe::app{"till"}.serve<item>().serve<account>().run(argc, argv);
}
