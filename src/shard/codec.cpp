#include "shard/codec.h"

DRUMLIN_COMMON_CODECS();
