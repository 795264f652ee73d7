/** What the verdict is made from, and the findings that it is made of. */
import type { ServiceReport, Shortfall, StatusWarning } from '@mycelium/component/core'

export interface MachineFacts {
  readonly name: string
  /** The node id. */
  readonly node: string
  readonly isReachable: boolean
  /** How far its drain has come, such as `rebooting`, if it is out of service. */
  readonly drain?: string | undefined
  readonly hasExpiredCertificate?: boolean | undefined
  /** True if it is unreachable, and a compromised node has signed its certificate. */
  readonly isLockedOut?: boolean | undefined
  /** Whether it can use the witness. Only the two machines of a pair with a witness have this. */
  readonly witnessLink?: 'up' | 'down' | 'unknown' | undefined
}

/** What can be found out only with a majority of the voters. */
export interface Survey {
  readonly services: readonly ServiceReport[]
  /** What the failure of each reachable machine would cost, by node id, the gravest first. */
  readonly shortfalls: ReadonlyMap<string, readonly Shortfall[]>
  /** The same for each site with a machine in service, by name, if the network has several. */
  readonly siteShortfalls?: ReadonlyMap<string, readonly Shortfall[]>
}

/** The network as one node sees it at one moment. */
export interface NetworkFacts {
  /** The name of that node. */
  readonly observer: string
  /** The members, without client nodes. */
  readonly machines: readonly MachineFacts[]
  /** The names of all sites, if there are several. */
  readonly sites?: readonly string[]
  /** True if the owner asks the network to survive the loss of a site. */
  readonly survivesSiteLoss?: boolean | undefined
  /** The warnings of `status`. */
  readonly warnings: readonly StatusWarning[]
  /** The survey, or why there is none. */
  readonly survey:
    | Survey
    | 'no-majority'
    | 'revoked'
    | { readonly failure: string; readonly remedy?: string | undefined }
}

/** Something that the owner of a network should know, with its remedy. */
export interface VerdictFinding {
  /**
   * It stays the same while the cause lasts, even if the message changes. The findings of one
   * service differ only in the state that follows a `#`.
   */
  readonly key: string
  /**
   * `critical`: something does not work. `warning`: something has failed or is at risk. `advice`:
   * nothing is broken.
   */
  readonly severity: 'critical' | 'warning' | 'advice'
  /** A full sentence. */
  readonly message: string
  readonly fix: string
  /** True if it usually ends by itself, as during a start or a drain. Its alert waits longer. */
  readonly isExpected?: boolean | undefined
  /** The codes of its possible causes. The open alert of such a cause covers it too. */
  readonly dependsOn?: readonly string[] | undefined
}
