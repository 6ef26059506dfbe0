#include <jemalloc/jemalloc.h>

// The allocator of glibc keeps freed memory in the arena of the thread that allocated it. Any
// thread of the lanes may restore a snapshot, so a follower would keep a copy of its data for each
// of them. If glibc has only one arena, the loop waits for seconds while the old data is freed.
//
// jemalloc returns freed memory within about a second. It needs a thread of its own for that,
// because a thread of the lanes can be idle for hours. Without oversize_threshold:0 it returns
// blocks of 8 MiB at once, and each copy of a large value needs fresh pages. The environment
// variable MALLOC_CONF wins.
//
// If vm.overcommit_memory is 2 or cannot be read, jemalloc makes a mapping of each freed range. The
// process then gets no more memory at vm.max_map_count mappings.
const char* malloc_conf =
    "background_thread:true,max_background_threads:1,dirty_decay_ms:1000,oversize_threshold:0";
