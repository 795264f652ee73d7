/*
 * Keeps a part of the Compose guest's disks, in blocks and in inodes, free for the engine.
 *
 * The limits are an ext4 quota on project 0, to which every file belongs by default. Only processes
 * with CAP_SYS_RESOURCE may exceed a quota: the engine has it, and root in a container does not.
 *
 * Overlayfs never uses that capability, and the engine prepares a new container through overlayfs.
 * So new layers inherit a project without a limit, and a container's layer moves to project 0 just
 * before its program starts. The layers of Mycelium's own containers do not move. See ADR 76.
 */
#define _GNU_SOURCE
#include "reserve.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <linux/fs.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/quota.h>
#include <sys/statfs.h>
#include <unistd.h>

#define LAYERS "/var/lib/docker/overlay2"
/* The engine names each container's layer in the file ID/mount-id of this directory. */
#define MOUNTS "/var/lib/docker/image/overlay2/layerdb/mounts"
#define CONTAINERS "/var/lib/docker/containers"
/* How the engine's record of a container names the image of Mycelium's own. */
#define TOOLS_IMAGE "\"Image\":\"mycelium-tools\""
/* Has a file for each disk with its reserve in bytes and inodes, which `ps` reads. */
#define REPORTS "/run/mycelium-reserve"

enum { LIMITED_PROJECT = 0, LAYERS_PROJECT = 1 };

/* The reserve is a tenth of a disk, up to these bounds. A new container takes about 40 inodes. */
enum { RESERVE_DIVISOR = 10, RESERVE_BYTES_MAX = 512 << 20, RESERVE_INODES_MAX = 32768 };

/* The unit of the block limits of quotactl(2). */
enum { QUOTA_BLOCK_BYTES = 1024 };
enum { WALK_DESCRIPTORS_MAX = 16 };
/* The records of Mycelium's own containers name their image well within this many bytes. */
enum { RECORD_BYTES_MAX = 16384 };

struct disk {
  const char *device, *folder, *report;
};

/* The disks that compose/disks.sh mounts. The second one is optional. */
static const struct disk DISKS[] = {
    {"/dev/vda", "/data", REPORTS "/data"},
    {"/dev/vdc", "/scratch", REPORTS "/scratch"},
};

static uint64_t reserve_of(uint64_t total, uint64_t bound) {
  return total / RESERVE_DIVISOR < bound ? total / RESERVE_DIVISOR : bound;
}

/* Returns at least 1, because a limit of 0 means no limit. */
static uint64_t limit_of(uint64_t total, uint64_t taken) {
  return total > taken ? total - taken : 1;
}

/* Limits project 0 to what the reserve and the layers leave of a disk. */
static int limit_disk(const struct disk *disk) {
  struct statfs size;
  struct dqblk layers;
  if (statfs(disk->folder, &size) < 0 ||
      quotactl(QCMD(Q_GETQUOTA, PRJQUOTA), disk->device, LAYERS_PROJECT, (caddr_t)&layers) < 0)
    return -1;
  /* The blocks that are free but not available are ext4's own reserve. */
  uint64_t bytes = (size.f_blocks - (size.f_bfree - size.f_bavail)) * size.f_bsize;
  uint64_t reserve_bytes = reserve_of(bytes, RESERVE_BYTES_MAX);
  uint64_t reserve_inodes = reserve_of(size.f_files, RESERVE_INODES_MAX);
  struct dqblk limits = {
      .dqb_bhardlimit = limit_of(bytes / QUOTA_BLOCK_BYTES,
                                 (reserve_bytes + layers.dqb_curspace) / QUOTA_BLOCK_BYTES),
      .dqb_ihardlimit = limit_of(size.f_files, reserve_inodes + layers.dqb_curinodes),
      .dqb_valid = QIF_LIMITS,
  };
  if (quotactl(QCMD(Q_SETQUOTA, PRJQUOTA), disk->device, LIMITED_PROJECT, (caddr_t)&limits) < 0)
    return -1;
  /* The report has a constant length and is overwritten in place, so it is never seen empty. */
  int report = open(disk->report, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  if (report < 0) return -1;
  dprintf(report, "%12ju %12ju\n", (uintmax_t)reserve_bytes, (uintmax_t)reserve_inodes);
  return close(report);
}

static int limit_disks(void) {
  int result = 0;
  for (size_t index = 0; index < sizeof DISKS / sizeof *DISKS; index++) {
    if (access(DISKS[index].folder, F_OK) < 0 || limit_disk(&DISKS[index]) == 0) continue;
    fprintf(stderr, "%s: %s\n", DISKS[index].folder, strerror(errno));
    result = -1;
  }
  return result;
}

/* Returns the project of a file or directory, or -1. */
static long project_of(const char *path) {
  struct fsxattr attributes;
  int file = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
  if (file < 0) return -1;
  int result = ioctl(file, FS_IOC_FSGETXATTR, &attributes);
  close(file);
  return result < 0 ? -1 : (long)attributes.fsx_projid;
}

/* Moves a file or directory to a project. Project 0 is the default, and needs no inheritance. */
static int set_project(const char *path, uint32_t project) {
  struct fsxattr attributes;
  int file = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
  if (file < 0) return -1;
  int result = ioctl(file, FS_IOC_FSGETXATTR, &attributes);
  if (result == 0) {
    attributes.fsx_projid = project;
    attributes.fsx_xflags &= ~FS_XFLAG_PROJINHERIT;
    if (project != LIMITED_PROJECT) attributes.fsx_xflags |= FS_XFLAG_PROJINHERIT;
    result = ioctl(file, FS_IOC_FSSETXATTR, &attributes);
  }
  close(file);
  return result;
}

static int limit_entry(const char *path, const struct stat *status, int kind, struct FTW *place) {
  (void)place;
  if (kind == FTW_DP || (kind == FTW_F && S_ISREG(status->st_mode)))
    set_project(path, LIMITED_PROJECT);
  return 0;
}

/*
 * The engine opens these files for writing whenever it copies to or from a container. Overlayfs
 * then copies them up, which must happen while the layer has no limit.
 */
static void copy_up_mount_points(const char *layer) {
  static const char *const NAMES[] = {"hostname", "hosts", "resolv.conf"};
  for (size_t index = 0; index < sizeof NAMES / sizeof *NAMES; index++) {
    char path[PATH_MAX];
    snprintf(path, sizeof path, LAYERS "/%s/merged/etc/%s", layer, NAMES[index]);
    int file = open(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (file >= 0) close(file);
  }
}

/* Reads the start of a file into a text that is filled with zeroes. */
static void read_start(const char *path, char *text, size_t size) {
  int file = open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return;
  if (read(file, text, size - 1) < 0) *text = 0;
  close(file);
}

/* Files are copied through these containers, for which the engine writes to their layers. */
static int is_tool(const char *container) {
  char path[PATH_MAX], record[RECORD_BYTES_MAX] = "";
  snprintf(path, sizeof path, CONTAINERS "/%s/config.v2.json", container);
  read_start(path, record, sizeof record);
  return strstr(record, TOOLS_IMAGE) != NULL;
}

/* Moves a container's layer to project 0. Its top directory moves last, and marks it as done. */
static void limit_layer(const char *container) {
  char path[PATH_MAX], layer[NAME_MAX] = "";
  snprintf(path, sizeof path, MOUNTS "/%s/mount-id", container);
  read_start(path, layer, sizeof layer);
  snprintf(path, sizeof path, LAYERS "/%s", layer);
  if (!*layer || project_of(path) != LAYERS_PROJECT || is_tool(container)) return;
  copy_up_mount_points(layer);
  nftw(path, limit_entry, WALK_DESCRIPTORS_MAX, FTW_DEPTH | FTW_MOUNT | FTW_PHYS);
}

/* A failure must not keep a container from starting, and the boot has already reported it. */
void renew_reserve(const char *starting) {
  if (access(DISKS[0].report, F_OK) == 0) limit_disks();
  if (starting) limit_layer(starting);
}

int set_reserve(void) {
  if (set_project(LAYERS, LAYERS_PROJECT) == 0) return limit_disks();
  perror(LAYERS);
  return -1;
}
