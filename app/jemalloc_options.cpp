#include <jemalloc/jemalloc.h>

// The allocator of glibc keeps freed memory for the thread that allocated it. Any thread of the
// lanes may restore a snapshot, so a follower would keep a copy of its data for each of them. With
// a single arena, the loop waits for seconds while the old data is freed.
//
// jemalloc returns memory that was free for a second. Its own thread does so, because a thread of
// the lanes may not allocate again for hours. The environment variable MALLOC_CONF overrides this.
const char* malloc_conf = "background_thread:true,max_background_threads:1,dirty_decay_ms:1000";
