# Three modules below this one. This one uses their public headers; they do not use it, and log and
# links do not use each other.
add_subdirectory(files)
add_subdirectory(log)
add_subdirectory(links)

qo_module(consensus
    SOURCES
        accept.c consensus.c deliver.c events.c open.c post.c status.c
        leading/failover.c leading/fitness.c leading/notices.c leading/read_points.c
        leading/rounds.c leading/transfer.c leading/yield.c
        members/abstention.c members/address_book.c members/behind.c members/changes.c
        members/clocks.c members/digests.c members/levels.c members/news.c members/roster.c
        members/verdict.c members/without_log.c
        raft/configuration.c raft/host_uv.c raft/io.c raft/io_manifest.c raft/peek.c raft/process.c
        raft/shim.c raft/shim_lead.c raft/shim_members.c raft/shim_receive.c raft/shim_send.c
        raft/shim_state.c raft/shim_write.c raft/snapshots.c
        start/committed.c start/discarded_state.c start/fetched_state.c start/identity.c start/install.c
        start/drill.c start/formers.c start/install_steps.c start/node_directory.c start/reason.c start/recover.c start/restore.c
    HEADERS include/consensus/consensus.h include/consensus/host.h include/consensus/parcels.h
        include/consensus/recovery.h
    USES_IN_HEADERS common
    USES files log links
    LINKS PkgConfig::RAFT PkgConfig::UV Threads::Threads)
