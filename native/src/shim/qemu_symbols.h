/* What a preloaded library needs to call the functions that QEMU exports to its modules. */
#ifndef MYCELIUM_SHIM_QEMU_SYMBOLS_H
#define MYCELIUM_SHIM_QEMU_SYMBOLS_H

/* QEMU's Notifier. */
struct notifier {
  void (*notify)(struct notifier *self, void *data);
  void *links[2];
};

/* Declares a weak symbol of QEMU, which is null if the program does not export it. */
#define OF_QEMU extern __attribute__((weak, visibility("default")))

OF_QEMU void qemu_add_machine_init_done_notifier(struct notifier *notifier);
OF_QEMU void qemu_set_fd_handler(int fd, void (*readable)(void *), void (*writable)(void *),
                                 void *data);

#endif
