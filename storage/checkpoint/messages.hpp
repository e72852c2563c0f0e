/// Lets the questions and answers about copies of stores be messages.
#pragma once

#include "storage/model/copy_protocol.hpp"

#include <caf/allowed_unsafe_message_type.hpp>

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::copy_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::copy_answer)
