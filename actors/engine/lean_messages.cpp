#include "actors/engine/lean_messages.hpp"

#include <cstdint>
#include <string>
#include <utility>

#include <caf/detail/pretty_type_name.hpp>
#include <caf/sec.hpp>

namespace troupe::actors::lean {

namespace {

/// An object of `Base`, and a value behind it in the same allocation.
/// @pre Derived classes have no members.
template <class Base>
class alignas(std::max_align_t) with_value : public Base {
public:
  template <class... Ts>
  explicit with_value(const source& x, Ts&&... xs)
      : Base(std::forward<Ts>(xs)...), operations_{x.operations} {
    if (x.may_move) {
      // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): such a value is not const.
      operations_->move(value(), const_cast<void*>(x.value));
    } else {
      operations_->copy(value(), x.value);
    }
  }

  with_value(const with_value&) = delete;
  with_value& operator=(const with_value&) = delete;
  ~with_value() override { operations_->destroy(value()); }

  static void* operator new(std::size_t size, const source& x) {
    return ::operator new(size + x.operations->size);
  }
  static void operator delete(void* x, const source&) { ::operator delete(x); }
  // NOLINTNEXTLINE(misc-new-delete-overloads): the deleting destructor calls it.
  static void operator delete(void* x) { ::operator delete(x); }

protected:
  [[nodiscard]] void* value() { return this + 1; }
  [[nodiscard]] const void* value() const { return this + 1; }
  [[nodiscard]] source to_copy() const { return {operations_, value(), false}; }
  [[nodiscard]] source to_move() { return {operations_, value(), true}; }
  [[nodiscard]] caf::rtti_pair rtti() const { return {0, operations_->type}; }
  [[nodiscard]] std::string type_name() const {
    return caf::detail::pretty_type_name(*operations_->type);
  }

private:
  const type_operations* operations_;
};

/// CAF makes one when a handler changes a message that others share.
class single_value final : public with_value<caf::type_erased_value> {
public:
  using with_value::with_value;

  void* get_mutable() override { return value(); }
  [[nodiscard]] const void* get() const override { return value(); }
  [[nodiscard]] caf::rtti_pair type() const override { return rtti(); }
  [[nodiscard]] std::string stringify() const override { return type_name(); }
  caf::error load(caf::deserializer&) override { return caf::sec::unknown_type; }
  caf::error save(caf::serializer&) const override { return caf::sec::unknown_type; }

  [[nodiscard]] caf::type_erased_value_ptr copy() const override {
    return caf::type_erased_value_ptr{new (to_copy()) single_value{to_copy()}};
  }
};

template <class Base>
class tuple_of_one : public with_value<Base> {
public:
  using with_value<Base>::with_value;
  using Base::copy;
  using Base::load;
  using Base::save;
  using Base::stringify;

  [[nodiscard]] std::size_t size() const noexcept override { return 1; }
  void* get_mutable(std::size_t) override { return this->value(); }
  [[nodiscard]] const void* get(std::size_t) const noexcept override {
    return this->value();
  }

  // All types that CAF does not define itself have the same token.
  [[nodiscard]] std::uint32_t type_token() const noexcept override {
    return caf::make_type_token<source>();
  }
  [[nodiscard]] caf::rtti_pair type(std::size_t) const noexcept override {
    return this->rtti();
  }
  [[nodiscard]] std::string stringify(std::size_t) const override {
    return this->type_name();
  }

  caf::error load(std::size_t, caf::deserializer&) override {
    return caf::sec::unknown_type;
  }
  caf::error save(std::size_t, caf::serializer&) const override {
    return caf::sec::unknown_type;
  }

  [[nodiscard]] caf::type_erased_value_ptr copy(std::size_t) const override {
    return caf::type_erased_value_ptr{new (this->to_copy())
                                        single_value{this->to_copy()}};
  }
};

class shared_content final : public tuple_of_one<caf::detail::message_data> {
public:
  using tuple_of_one::copy;
  using tuple_of_one::tuple_of_one;

  [[nodiscard]] shared_content* copy() const override {
    return new (to_copy()) shared_content{to_copy()};
  }
};

struct element_and_tuple : caf::mailbox_element, caf::type_erased_tuple {
  using mailbox_element::mailbox_element;
};

class element final : public tuple_of_one<element_and_tuple> {
public:
  using tuple_of_one::tuple_of_one;

  caf::type_erased_tuple& content() override { return *this; }
  [[nodiscard]] const caf::type_erased_tuple& content() const override { return *this; }
  caf::message move_content_to_message() override { return message_of(to_move()); }
  [[nodiscard]] caf::message copy_content_to_message() const override {
    return message_of(to_copy());
  }
};

} // namespace

caf::message message_of(const source& x) {
  // A new object has one reference already.
  return caf::message{
    caf::detail::message_data::cow_ptr{new (x) shared_content{x}, false}};
}

caf::mailbox_element_ptr element_of(
  caf::strong_actor_ptr&& sender, caf::message_id id,
  std::vector<caf::strong_actor_ptr>&& stages, const source& x) {
  return caf::mailbox_element_ptr{new (x)
                                    element{x, std::move(sender), id, std::move(stages)}};
}

} // namespace troupe::actors::lean
