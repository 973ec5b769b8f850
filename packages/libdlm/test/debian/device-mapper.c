/* Stands in for the kernel's device mapper, through LD_PRELOAD. lvmlockd adopts only the locks of
 * active volumes, and this file reports one: ACTIVE_NAME with ACTIVE_UUID. It touches no lock. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/dm-ioctl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

int stat64(const char *path, struct stat64 *status) {
  if (fstatat64(AT_FDCWD, path, status, 0) != 0) return -1;
  if (strcmp(path, "/dev/mapper/control") != 0) return 0;
  status->st_mode = S_IFCHR | 0600;
  status->st_rdev = makedev(10, 236);
  return 0;
}

static void list_devices(struct dm_ioctl *call) {
  struct dm_name_list *device = (struct dm_name_list *)((char *)call + call->data_start);
  device->dev = makedev(253, 0);
  device->next = 0;
  strcpy(device->name, getenv("ACTIVE_NAME"));
}

int ioctl(int fd, unsigned long request, ...) {
  va_list rest;
  va_start(rest, request);
  struct dm_ioctl *call = va_arg(rest, void *);
  va_end(rest);
  if (_IOC_TYPE(request) != DM_IOCTL) return (int)syscall(SYS_ioctl, fd, request, call);

  if (_IOC_NR(request) == DM_LIST_DEVICES_CMD) list_devices(call);
  if (_IOC_NR(request) == DM_DEV_STATUS_CMD)
    snprintf(call->uuid, sizeof call->uuid, "%s", getenv("ACTIVE_UUID"));
  return 0;
}
