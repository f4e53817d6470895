qo_unit_test(backup/archive)
qo_unit_test(backup/copy LINKS qo_ctl)
qo_unit_test(backup/scrub)

# The test writes segments while the directory is listed.
qo_unit_test(backup/series)
target_link_options(backup_series_test PRIVATE -Wl,--wrap=readdir)

# The test lets writes and syncs fail.
qo_unit_test(backup/segment)
target_link_options(backup_segment_test PRIVATE -Wl,--wrap=fdatasync,--wrap=fsync,--wrap=pwrite)
