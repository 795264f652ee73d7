/** What components contribute to the verdict on a network, which `mycelium overview` prints. */

/**
 * The states of a service.
 *
 * - `running`: it works, with all the protection that was asked for.
 * - `unprotected`: it works, but lacks a standby or a replica.
 * - `degraded`: a part of it has failed.
 * - `down`: it should work, and does not.
 * - `starting`: it is being created, started or changed.
 * - `stopped`: it does not run, because nobody wants it to.
 */
export type ServiceState = 'running' | 'unprotected' | 'degraded' | 'down' | 'starting' | 'stopped'

/** The present state of something that the network runs or stores for its users. */
export interface ServiceReport {
  /** What it is, in a word that can follow "the", such as `project`. */
  readonly kind: string
  readonly name: string
  readonly state: ServiceState
  /** The node that runs or uses it. */
  readonly node?: string | undefined
  /** The nodes that are in sync and can take it over, if it is of a kind that has standbys. */
  readonly standbys?: readonly string[] | undefined
  /** What it survives, or why it is in this state. */
  readonly message: string
  /** The remedy that `message` shows. It becomes the `fix` of the finding. */
  readonly remedy?: string | undefined
  /** What the finding gives as the cause in place of `message`, if that repeats the state. */
  readonly why?: string | undefined
  /** What will make it fail unless its owner acts. It is a warning. */
  readonly risk?: string | undefined
  /** Why its clients have long waited too long. It is a warning. */
  readonly delayed?: string | undefined
  /** Why it has long been slowed down for their sake. It is advice. */
  readonly slowed?: string | undefined
  /** The remedies that those three texts show. */
  readonly remedies?: Readonly<Partial<Record<'risk' | 'delayed' | 'slowed', string>>> | undefined
  /** True if clients that it used to serve get no answer. Its start then soon causes an alert. */
  readonly isSilent?: boolean | undefined
  /** True while its first deploy is under way, and nothing has failed. That is no warning. */
  readonly isDeploying?: boolean | undefined
  /** The codes of the findings that can cause this state, whose alert then covers it. */
  readonly dependsOn?: readonly string[] | undefined
  /** False if it is itself a machine, for which nothing can take over. The verdict says so. */
  readonly mayFail?: false | undefined
  /** The command that tells more. */
  readonly details: string
}
