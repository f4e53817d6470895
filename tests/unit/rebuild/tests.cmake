qo_unit_test(rebuild/outgoing LINKS qo_store qo_machine Threads::Threads)

# The test replaces the other members.
qo_unit_test(rebuild/sender LINKS qo_store qo_machine Threads::Threads)
foreach(function consensus_host consensus_status consensus_send_parcel consensus_describe_start
        consensus_is_disputed)
    target_link_options(rebuild_sender_test PRIVATE "-Wl,--wrap=${function}")
endforeach()

# The test is the network between two members.
qo_unit_test(rebuild/rebuild LINKS qo_store qo_machine Threads::Threads)
foreach(function consensus_host consensus_identity consensus_status consensus_send_parcel
        consensus_describe_start consensus_incoming_path consensus_prepare_install consensus_abstain
        consensus_is_disputed)
    target_link_options(rebuild_rebuild_test PRIVATE "-Wl,--wrap=${function}")
endforeach()

# The test replaces the other members and the disk.
qo_unit_test(rebuild/receiver)
foreach(function consensus_host consensus_identity consensus_status consensus_send_parcel
        files_list files_make_directory files_remove_all files_write files_finish)
    target_link_options(rebuild_receiver_test PRIVATE "-Wl,--wrap=${function}")
endforeach()
