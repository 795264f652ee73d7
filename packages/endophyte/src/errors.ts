import { KnownError } from '@mycelium/interface/errors'

// ---- QMP and QEMU ------------------------------------------------------------------------------

/** QEMU refused a command. */
export class QmpError extends KnownError<typeof QmpError> {
  static readonly kind = { name: 'QmpError', code: 'ERR_ENDOPHYTE_QMP' } as const
  readonly command: string
  /** QEMU's error class, such as `GenericError` or `CommandNotFound`. */
  readonly qmpClass: string
  readonly description: string
  constructor(
    fields: { readonly command: string; readonly qmpClass: string; readonly description: string },
    options?: ErrorOptions,
  ) {
    super(`QEMU refused ${fields.command}: ${fields.description} (${fields.qmpClass})`, options)
    this.command = fields.command
    this.qmpClass = fields.qmpClass
    this.description = fields.description
  }
}

/**
 * The QMP connection ended, or QEMU violated the protocol. The command may or may not have been
 * executed.
 */
export class QmpLostError extends KnownError<typeof QmpLostError> {
  static readonly kind = { name: 'QmpLostError', code: 'ERR_ENDOPHYTE_QMP_LOST' } as const
  readonly reason: string
  constructor(reason: string, options?: ErrorOptions) {
    super(`connection to QEMU lost: ${reason}`, options)
    this.reason = reason
  }
}

/** Too many QMP commands are unanswered. Nothing was sent. */
export class QmpBusyError extends KnownError<typeof QmpBusyError> {
  static readonly kind = { name: 'QmpBusyError', code: 'ERR_ENDOPHYTE_QMP_BUSY' } as const
  readonly pendingMax: number
  constructor(pendingMax: number, options?: ErrorOptions) {
    super(`more than ${pendingMax} QMP commands would wait for their replies`, options)
    this.pendingMax = pendingMax
  }
}

/** There is no QEMU for this architecture. */
export class NoQemuError extends KnownError<typeof NoQemuError> {
  static readonly kind = { name: 'NoQemuError', code: 'ERR_ENDOPHYTE_NO_QEMU' } as const
  readonly binary: string
  /** The command that installs QEMU. */
  readonly fix: string
  constructor(
    fields: { readonly binary: string; readonly packageName: string },
    options?: ErrorOptions,
  ) {
    const fix = `sudo apt-get install ${fields.packageName}`
    super(`${fields.binary} is not installed. To install it: ${fix}`, options)
    this.binary = fields.binary
    this.fix = fix
  }
}

/** QEMU is too old. */
export class QemuVersionError extends KnownError<typeof QemuVersionError> {
  static readonly kind = { name: 'QemuVersionError', code: 'ERR_ENDOPHYTE_QEMU_VERSION' } as const
  readonly binary: string
  readonly found: string
  readonly needed: string
  constructor(
    fields: { readonly binary: string; readonly found: string; readonly needed: string },
    options?: ErrorOptions,
  ) {
    super(
      `${fields.binary} is version ${fields.found}; ${fields.needed} or newer is needed`,
      options,
    )
    this.binary = fields.binary
    this.found = fields.found
    this.needed = fields.needed
  }
}

/** This build of QEMU lacks something that replication needs. */
export class QemuFeatureError extends KnownError<typeof QemuFeatureError> {
  static readonly kind = { name: 'QemuFeatureError', code: 'ERR_ENDOPHYTE_QEMU_FEATURE' } as const
  readonly binary: string
  readonly missing: readonly string[]
  constructor(
    fields: { readonly binary: string; readonly missing: readonly string[] },
    options?: ErrorOptions,
  ) {
    super(`${fields.binary} has no ${fields.missing.join(', ')}`, options)
    this.binary = fields.binary
    this.missing = fields.missing
  }
}

/** QEMU did not start. */
export class QemuStartError extends KnownError<typeof QemuStartError> {
  static readonly kind = { name: 'QemuStartError', code: 'ERR_ENDOPHYTE_QEMU_START' } as const
  /** QEMU's last errors, followed by its warnings. It is empty if there was no error. */
  readonly output: string
  constructor(
    fields: { readonly reason: string; readonly output: string },
    options?: ErrorOptions,
  ) {
    const output = fields.output.trim()
    super(`QEMU did not start: ${fields.reason}${output === '' ? '' : `: ${output}`}`, options)
    this.output = output
  }
}

/** QEMU is gone, or was stopped, or was not started yet. */
export class QemuClosedError extends KnownError<typeof QemuClosedError> {
  static readonly kind = { name: 'QemuClosedError', code: 'ERR_ENDOPHYTE_CLOSED' } as const
  constructor(what: string, options?: ErrorOptions) {
    super(what, options)
  }
}

/** The guest was paused externally or has shut down, so this host must not resume it. */
export class QemuPausedError extends KnownError<typeof QemuPausedError> {
  static readonly kind = { name: 'QemuPausedError', code: 'ERR_ENDOPHYTE_PAUSED' } as const
  constructor(options?: ErrorOptions) {
    super(
      'the guest was paused externally, and stays paused until it is resumed the same way',
      options,
    )
  }
}

/** QEMU could not save or load the state of the machine. */
export class MachineStateError extends KnownError<typeof MachineStateError> {
  static readonly kind = { name: 'MachineStateError', code: 'ERR_ENDOPHYTE_MACHINE_STATE' } as const
  readonly doing: 'save' | 'load'
  readonly reason: string
  constructor(
    fields: { readonly doing: 'save' | 'load'; readonly reason: string },
    options?: ErrorOptions,
  ) {
    super(`QEMU could not ${fields.doing} the state of the machine: ${fields.reason}`, options)
    this.doing = fields.doing
    this.reason = fields.reason
  }
}

/** A migration stream is malformed. */
export class MigrationStreamError extends KnownError<typeof MigrationStreamError> {
  static readonly kind = { name: 'MigrationStreamError', code: 'ERR_ENDOPHYTE_STREAM' } as const
  readonly reason: string
  constructor(reason: string, options?: ErrorOptions) {
    super(`not a migration stream: ${reason}`, options)
    this.reason = reason
  }
}

/** The frame stream of the guest's network card is malformed, and the card no longer works. */
export class NetworkStreamError extends KnownError<typeof NetworkStreamError> {
  static readonly kind = {
    name: 'NetworkStreamError',
    code: 'ERR_ENDOPHYTE_NETWORK_STREAM',
  } as const
}

// ---- Guard and roles ----------------------------------------------------------------------------

/** The guard executable is missing. `tried` lists the paths that were checked. */
export class GuardMissingError extends KnownError<typeof GuardMissingError> {
  static readonly kind = { name: 'GuardMissingError', code: 'ERR_ENDOPHYTE_NO_GUARD' } as const
  readonly tried: readonly string[]

  /** @param machine - platform and architecture */
  constructor(tried: readonly string[], machine: string, options?: ErrorOptions) {
    super(`no guard for ${machine}: tried ${tried.join(', ')}`, options)
    this.tried = tried
  }
}

/** The guard could not start its program. The message ends with the reason. */
export class GuardStartError extends KnownError<typeof GuardStartError> {
  static readonly kind = { name: 'GuardStartError', code: 'ERR_ENDOPHYTE_GUARD_START' } as const

  constructor(why: string, options?: ErrorOptions) {
    super(`the guard could not start its program: ${why}`, options)
  }
}

/** A device state, or a delta of one, is malformed. */
export class StateError extends KnownError<typeof StateError> {
  static readonly kind = { name: 'StateError', code: 'ERR_ENDOPHYTE_STATE' } as const
}

/** A VM's lease record is malformed or of another version. */
export class RecordError extends KnownError<typeof RecordError> {
  static readonly kind = { name: 'RecordError', code: 'ERR_ENDOPHYTE_RECORD' } as const
}

/** This host lacks the VM's latest state, so it may not take over or start the VM. */
export class NotInSyncError extends KnownError<typeof NotInSyncError> {
  static readonly kind = { name: 'NotInSyncError', code: 'ERR_ENDOPHYTE_NOT_IN_SYNC' } as const
}

/** A migration failed, and the guest continues on its original host. */
export class NotMovedError extends KnownError<typeof NotMovedError> {
  static readonly kind = { name: 'NotMovedError', code: 'ERR_ENDOPHYTE_NOT_MOVED' } as const
}

/** The guest has a different machine type than this standby's QEMU. */
export class OtherMachineError extends KnownError<typeof OtherMachineError> {
  static readonly kind = { name: 'OtherMachineError', code: 'ERR_ENDOPHYTE_OTHER_MACHINE' } as const
  /** The guest's machine type, by QEMU's name. */
  readonly machineType: string

  constructor(
    { machineType, own }: { readonly machineType: string; readonly own: string },
    options?: ErrorOptions,
  ) {
    super(`the guest has a ${machineType}, and its state does not fit a ${own}`, options)
    this.machineType = machineType
  }
}

/** The guest ended: it shut down, it panicked, or its QEMU is gone. */
export class GuestEndedError extends KnownError<typeof GuestEndedError> {
  static readonly kind = { name: 'GuestEndedError', code: 'ERR_ENDOPHYTE_GUEST_ENDED' } as const
}

/** The VM's lease was lost, so its guest was stopped. */
export class VmLeaseLostError extends KnownError<typeof VmLeaseLostError> {
  static readonly kind = { name: 'VmLeaseLostError', code: 'ERR_ENDOPHYTE_LEASE_LOST' } as const
}

/** A VM's disk is unusable, or a message about it is invalid. */
export class DiskError extends KnownError<typeof DiskError> {
  static readonly kind = { name: 'DiskError', code: 'ERR_ENDOPHYTE_DISK' } as const
}
