/** The keys of what the node gives only to the components that list them in `needs`. */
import type { CallAs, ServeCommands } from '../commands/remote-caller.ts'
import type { ServiceKey } from '../contract/service-key.ts'
import type { Stall } from '../core/stall.ts'
import type { SharedSecret } from '../records/secret.ts'
import type { ComponentLoader } from '../services/component-loader.ts'
import type { Configuration } from '../services/configuration.ts'
import type { Releases } from '../services/releases.ts'
import type { HaltOrder } from '../services/shutdown.ts'

// No component can have a colon in its name.
export const CONFIGURATION_SERVICE: ServiceKey<WithConfiguration> = { name: 'node:configuration' }
export const RELEASES_SERVICE: ServiceKey<WithReleases> = { name: 'node:releases' }
export const LOADER_SERVICE: ServiceKey<WithLoader> = { name: 'node:loader' }
export const FORMER_KEY_SERVICE: ServiceKey<WithFormerKey> = { name: 'node:former-key' }
export const HALT_SERVICE: ServiceKey<WithHalt> = { name: 'node:halt' }
export const PROGRAM_SERVICE: ServiceKey<WithProgram> = { name: 'node:program' }
export const REMOTE_COMMANDS_SERVICE: ServiceKey<WithRemoteCommands> = { name: 'node:commands' }
export const DECLARED_SECRETS_SERVICE: ServiceKey<WithDeclaredSecrets> = { name: 'node:secrets' }
export const STALLS_SERVICE: ServiceKey<WithStalls> = { name: 'node:stalls' }

/** These change the daemon itself, so only one component of a node may need each. */
export const EXCLUSIVE_SERVICES: readonly ServiceKey[] = [
  CONFIGURATION_SERVICE,
  RELEASES_SERVICE,
  LOADER_SERVICE,
  FORMER_KEY_SERVICE,
  HALT_SERVICE,
]
export const SHARED_SERVICES: readonly ServiceKey[] = [
  PROGRAM_SERVICE,
  REMOTE_COMMANDS_SERVICE,
  DECLARED_SECRETS_SERVICE,
  STALLS_SERVICE,
]

export interface WithConfiguration {
  readonly configuration: Configuration
}

export interface WithReleases {
  /** The daemon's programs and the keys that it trusts. */
  readonly releases: Releases
}

export interface WithLoader {
  /** Adds components to the daemon. */
  readonly loader: ComponentLoader
}

export interface WithFormerKey {
  /** Prepares the audit log for a new node key. A test network lacks it. */
  readonly keepFormerKey?: (() => Promise<void>) | undefined
}

export interface WithHalt {
  /** Stops the daemon but not its process. It is absent while the node tries a change. */
  readonly halt?: ((order: HaltOrder) => void) | undefined
}

export interface WithProgram {
  /** What any component may know of the daemon's releases and its configuration. */
  readonly program: Required<Pick<Releases, 'isInTry' | 'trusted' | 'lastingFormats'>> &
    Pick<Configuration, 'isTrial'>
}

export interface WithRemoteCommands {
  /** Serves commands on another listener. A test network lacks it. */
  readonly serveCommands?: ServeCommands | undefined
  /** Runs a command with the rights of a caller from the network. */
  readonly callAs: CallAs
}

export interface WithDeclaredSecrets {
  /**
   * Loads the secrets that the components of this node declare.
   * @param hasRecords - says whether any key has a prefix, to leave out what is not in use
   */
  readonly declaredSecrets: (
    hasRecords?: (prefix: string) => boolean,
  ) => Promise<readonly SharedSecret[]>
}

export interface WithStalls {
  /** Records a stall of one of the component's processes, such as `the host of web`. */
  readonly recordStall: (process: string, stall: Stall) => void
  /** Calls the listener after each stall of any process of this node. */
  readonly followStalls: (listener: (stall: Stall) => void) => Disposable
}
