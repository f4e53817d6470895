/* media.c and media_files.c simulate the store's functions for RocksDB and files, under the same
 * names. This header renames the simulated functions, so that media_test.c can link both versions
 * and compare them. The compiler option -include in CMakeLists.txt adds it to both files.
 * media_face.c is compiled twice: with this header it calls the simulation, and without it the real
 * functions. */
#ifndef SIMULATION_MEDIA_NAMES_H
#define SIMULATION_MEDIA_NAMES_H

#define FACE media_face
#define directory_make media_directory_make
#define directory_names media_directory_names
#define directory_remove media_directory_remove
#define directory_rename media_directory_rename
#define files_finish media_face_files_finish
#define files_list media_face_files_list
#define files_make_directory media_face_files_make_directory
#define files_move media_face_files_move
#define files_read media_face_files_read
#define files_remove media_face_files_remove
#define files_remove_all media_face_files_remove_all
#define files_write media_face_files_write
#define rocks_checkpoint media_rocks_checkpoint
#define rocks_compact media_rocks_compact
#define rocks_close media_rocks_close
#define rocks_get media_rocks_get
#define rocks_get_durable media_rocks_get_durable
#define rocks_get_orders media_rocks_get_orders
#define rocks_lacks media_rocks_lacks
#define rocks_next media_rocks_next
#define rocks_open media_rocks_open
#define rocks_previous media_rocks_previous
#define rocks_row media_rocks_row
#define rocks_seek media_rocks_seek
#define rocks_seek_back media_rocks_seek_back
#define rocks_sizes media_rocks_sizes
#define rocks_snapshot media_rocks_snapshot
#define rocks_snapshot_end media_rocks_snapshot_end
#define rocks_step_end media_rocks_step_end
#define rocks_walk media_rocks_walk
#define rocks_walk_end media_rocks_walk_end
#define rocks_write media_rocks_write
#define rocks_write_waits media_rocks_write_waits

#endif
