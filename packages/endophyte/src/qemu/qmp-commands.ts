/** The types of the QMP commands and events that this package uses. */
import type { InputEvent } from '../core/qemu/input-releases.ts'
import type { QmpVersion } from '../core/qemu/qmp-session.ts'

/** Run states of QEMU that matter here; others exist. */
export type QmpRunState =
  | 'running'
  | 'paused'
  | 'inmigrate'
  | 'postmigrate'
  | 'prelaunch'
  | 'finish-migrate'
  | 'shutdown'
  | 'guest-panicked'
  | 'internal-error'
  | 'io-error'
  | 'save-vm'
  | 'restore-vm'
  | 'suspended'
  | 'watchdog'
  | 'debug'
  | 'colo'

export interface QmpMigration {
  /** Absent if there has been no migration. */
  readonly status?:
    | 'none'
    | 'setup'
    | 'cancelling'
    | 'cancelled'
    | 'active'
    | 'device'
    | 'completed'
    | 'failed'
    | 'pre-switchover'
    | 'wait-unplug'
    | 'postcopy-active'
  readonly 'error-desc'?: string
  /** How long the guest was paused, in milliseconds. */
  readonly downtime?: number
  readonly 'total-time'?: number
}

export interface QmpMigrationParameters {
  /**
   * The limit in bytes per second. 0 means no limit since QEMU 8.1. Older versions accept at most
   * 2^63 - 1.
   */
  readonly 'max-bandwidth'?: number
  /** The downtime limit in milliseconds. */
  readonly 'downtime-limit'?: number
}

/** The argument and return types of a command. */
export interface QmpCommand<Arguments extends object | undefined, Returns> {
  readonly arguments: Arguments
  readonly returns: Returns
}
type Nothing = Readonly<Record<string, never>>

/** The commands that this package uses (QEMU, qapi/*.json; all there since 7.2 at least). */
export interface QmpCommands {
  readonly qmp_capabilities: QmpCommand<undefined, Nothing>
  readonly 'query-version': QmpCommand<
    undefined,
    {
      readonly qemu: Omit<QmpVersion, 'package'>
      readonly package: string
    }
  >
  readonly 'query-commands': QmpCommand<undefined, readonly { readonly name: string }[]>
  readonly 'query-machines': QmpCommand<
    undefined,
    readonly {
      readonly name: string
      readonly alias?: string
      readonly 'is-default'?: boolean
    }[]
  >
  readonly 'query-status': QmpCommand<
    undefined,
    {
      readonly running: boolean
      readonly status: QmpRunState
    }
  >
  readonly 'query-kvm': QmpCommand<
    undefined,
    { readonly enabled: boolean; readonly present: boolean }
  >
  /** This also works without a machine. The type lists only the fields used here. */
  readonly 'query-cpu-model-expansion': QmpCommand<
    { readonly type: 'static' | 'full'; readonly model: { readonly name: string } },
    { readonly model: { readonly props?: Readonly<Record<string, unknown>> } }
  >
  /** This exists only on arm64. `kernel` is true if KVM can give guests this version. */
  readonly 'query-gic-capabilities': QmpCommand<
    undefined,
    readonly { readonly version: number; readonly kernel: boolean }[]
  >
  readonly 'query-cpus-fast': QmpCommand<
    undefined,
    readonly {
      readonly 'cpu-index': number
      readonly 'thread-id': number
    }[]
  >
  readonly 'query-memory-devices': QmpCommand<undefined, readonly object[]>
  /** Sets the bytes of RAM that the balloon should leave to the guest. */
  readonly balloon: QmpCommand<{ readonly value: number }, Nothing>
  readonly 'query-balloon': QmpCommand<undefined, { readonly actual: number }>
  readonly 'qom-get': QmpCommand<{ readonly path: string; readonly property: string }, unknown>
  readonly 'qom-set': QmpCommand<
    { readonly path: string; readonly property: string; readonly value: number },
    Nothing
  >
  readonly stop: QmpCommand<undefined, Nothing>
  readonly cont: QmpCommand<undefined, Nothing>
  readonly quit: QmpCommand<undefined, Nothing>
  readonly system_reset: QmpCommand<undefined, Nothing>
  readonly system_powerdown: QmpCommand<undefined, Nothing>
  readonly 'display-update': QmpCommand<
    { readonly type: 'vnc'; readonly addresses: readonly { type: 'unix'; path: string }[] },
    Nothing
  >
  readonly 'input-send-event': QmpCommand<{ readonly events: readonly InputEvent[] }, Nothing>
  readonly 'xen-save-devices-state': QmpCommand<
    {
      readonly filename: string
      readonly live: boolean
    },
    Nothing
  >
  readonly migrate: QmpCommand<{ readonly uri: string }, Nothing>
  readonly migrate_cancel: QmpCommand<undefined, Nothing>
  readonly 'migrate-incoming': QmpCommand<{ readonly uri: string }, Nothing>
  readonly 'migrate-set-capabilities': QmpCommand<
    {
      readonly capabilities: readonly { readonly capability: string; readonly state: boolean }[]
    },
    Nothing
  >
  readonly 'query-migrate-capabilities': QmpCommand<
    undefined,
    readonly {
      readonly capability: string
      readonly state: boolean
    }[]
  >
  readonly 'migrate-set-parameters': QmpCommand<QmpMigrationParameters, Nothing>
  readonly 'query-migrate-parameters': QmpCommand<undefined, QmpMigrationParameters>
  readonly 'query-migrate': QmpCommand<undefined, QmpMigration>
}

export type QmpCommandName = keyof QmpCommands & string

/** Why QEMU stopped or reset the guest, in QEMU's words: `guest-shutdown`, `host-qmp-quit`, ... */
export interface QmpGuestCause {
  /** True if the guest itself asked for it. */
  readonly guest: boolean
  readonly reason: string
}

/** The events that this package uses. `unixMs` is QEMU's wall clock, only for display. */
export interface QmpEvents {
  STOP: { readonly unixMs: number }
  RESUME: { readonly unixMs: number }
  SHUTDOWN: { readonly unixMs: number } & QmpGuestCause
  RESET: { readonly unixMs: number } & QmpGuestCause
  POWERDOWN: { readonly unixMs: number }
  /** This is sent only with the migration capability `events`. */
  MIGRATION: { readonly unixMs: number; readonly status: string }
  GUEST_PANICKED: { readonly unixMs: number; readonly action: string }
}

/** The arguments of `execute`: a second one only where the command takes any. */
export type QmpExecuteArguments<Name extends QmpCommandName> =
  QmpCommands[Name]['arguments'] extends undefined
    ? []
    : [parameters: Exclude<QmpCommands[Name]['arguments'], undefined>]

/** One command of a pipeline. */
export type QmpPipelineCommand = {
  [Name in QmpCommandName]: QmpCommands[Name]['arguments'] extends undefined
    ? { readonly execute: Name }
    : { readonly execute: Name; readonly arguments: QmpCommands[Name]['arguments'] }
}[QmpCommandName]

export type QmpPipelineReturns<Commands extends readonly QmpPipelineCommand[]> = {
  [Index in keyof Commands]: Promise<QmpCommands[Commands[Index]['execute']]['returns']>
}
