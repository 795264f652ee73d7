import type { TryLedger } from '../core/tries.ts'

/** The keys whose signatures a machine accepts for releases and components. */
export interface TrustedKeys {
  readonly keys: readonly string[]
  /** How many of them must have signed. */
  readonly needed: number
}

/** A release that lies in a slot, which is the directory of its unpacked archive. */
export interface Release {
  /** The id of its archive. */
  readonly id: string
  readonly version: string
}

/** The newest version of each stored format, by its name. */
export type StoredFormats = Readonly<Record<string, number>>

/** What a machine stores about releases. Without `good`, it runs the installed program. */
export interface ReleaseLedger extends TryLedger<Release | undefined> {
  /** The version of the last finished upgrade. The machine takes no older one from the network. */
  readonly floor?: string | undefined
}

/** A request to restart the daemon once with another program. */
export interface ReleaseTry {
  readonly id: string
  /** Without it, the installed program is tried. */
  readonly release: Release | undefined
  /** The try passes once the daemon has been healthy for this long without a break. */
  readonly holdMs: number
  /** It fails once the daemon has been unhealthy for this long without a break. */
  readonly unhealthyMsMax: number
  /** It also fails if it has not passed in this time. */
  readonly limitMs: number
}

/** The programs of a daemon, as the component that upgrades the network uses them. */
export interface Releases {
  /** The directory of the slots. Each has the id of its release as its name. */
  readonly folder: string
  /** The version of the program that was installed on the machine, and that launches the slots. */
  readonly installedVersion: string
  /** The release that this daemon runs, unless it runs the installed program. */
  readonly running: Release | undefined
  readonly ledger: ReleaseLedger
  /** True from the moment that a try is being spent until it has an outcome in the ledger. */
  readonly isInTry: boolean
  /** Reads the trusted keys from the local configuration, as it is now. */
  trusted(): Promise<TrustedKeys>
  /**
   * Verifies a slot, and runs its program once beside the daemon. Rejects with the reason why it
   * cannot run on this machine.
   */
  check(release: Release): Promise<void>
  /**
   * Reads the newest version of each stored format that a release knows, or the installed program.
   * A program reads all earlier versions too. Resolves to undefined if it declares no formats.
   */
  formatsOf(release: Release | undefined): Promise<Readonly<Record<string, number>> | undefined>
  /** Reads the further formats that a program knows, but writes only once all members read them. */
  laterFormatsOf?(release: Release | undefined): StoredFormats
  /** Returns the later formats that this daemon reads, and every program that it may return to. */
  lastingFormats?(): StoredFormats
  /** Stores {@link ReleaseLedger.floor}, unless it is higher already. */
  raiseFloor(version: string): Promise<void>
  /** Works like `restartToTry` of the configuration. */
  restartToTry(order: ReleaseTry): Promise<void>
}
