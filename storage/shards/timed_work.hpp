/// Reports work with the disk to the node's `work_times`, from construction to destruction.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/engine/node_clock.hpp"
#include "storage/model/disk_room.hpp"

namespace troupe::storage {

class timed_work : public noncopyable {
public:
  /// Does nothing if `room` is null. @pre `room` and `clock` outlive it.
  timed_work(disk_room* room, const actors::node_clock& clock, disk_work kind)
      : room_{room}, clock_{&clock}, kind_{kind}, since_{clock.now()} {
    if (room_ != nullptr)
      room_->times().began(kind_, since_);
  }

  ~timed_work() {
    if (room_ != nullptr)
      room_->times().ended(kind_, since_, clock_->now());
  }

private:
  disk_room* room_;
  const actors::node_clock* clock_;
  disk_work kind_;
  time_point since_;
};

} // namespace troupe::storage
