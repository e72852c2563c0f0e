/// What the rows of the space `space::outbox` are, by the first letter of their keys.
///
///     "e" ...     a message of an entity; see entity_rows.hpp
///     "f" ...     a call that has failed; see courier_actor.cpp
///     "j" name    a job; see router/jobs/job.hpp
///     "m" run     a message of a job
#pragma once

namespace troupe::router {

inline constexpr auto job_mark = 'j';
inline constexpr auto job_message_mark = 'm';

} // namespace troupe::router
