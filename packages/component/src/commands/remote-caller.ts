/** The contract between the node, which executes commands, and a component that has users. */
import type { IncomingMessage, Server } from 'node:http'
import type { AbortOptions } from '@mycelium/interface'
import type { Failure } from './remote-error.ts'
import type { AccessRule } from '../core/access-rule.ts'

/** The caller on whose behalf a command runs, once it has been admitted. */
export interface Actor {
  /** The name for the audit log. */
  readonly name: string
  /** Identifies the caller's key to the component that has authenticated it. */
  readonly keyHash: string
  /** Its roles when it was admitted, each as `SCOPE=ROLE`. */
  readonly grants?: readonly string[]
  /** The project or VM for which it was admitted. */
  readonly target?: string | undefined
  /** The namespace for which it was admitted. A handler must not act in another. */
  readonly namespace?: string | undefined
  /**
   * Present if the caller is `admin` on the network. A handler calls it with what `beyondNamespace`
   * could not tell from the input, so that the command ends when the caller loses that role.
   */
  readonly useNetworkAdmin?: (beyond: string) => void
}

export interface ActorOptions extends AbortOptions {
  /** It is absent on the local socket. `context.call` logs it, and runs with the node's rights. */
  readonly actor?: Actor | undefined
}

/** The permission to run one command. It is disposed of when the command ends. */
export interface Admission extends Disposable {
  readonly actor: Actor
  /** Aborts when the caller loses the permission. */
  readonly revoked: AbortSignal
  /** Returns the result without the list entries that the caller may not see. */
  filter(result: unknown): Promise<unknown>
}

/** An authenticated caller from the network. Both checks fail with `ERR_NODE_FORBIDDEN`. */
export interface RemoteCaller {
  readonly name: string
  /** Whose limits it uses, such as the person who has made its key. @default its name */
  readonly owner?: string
  readonly address: string
  /** Throws if the rule refuses this caller whatever the input is. */
  screen(rule: AccessRule): void
  admit(rule: AccessRule, input: Readonly<Record<string, unknown>>): Promise<Admission>
}

/** Returns the caller of a request and the headers of its response, or rejects. */
export type Authenticate = (request: IncomingMessage) => Promise<{
  readonly caller: RemoteCaller
  readonly headers: Readonly<Record<string, string>>
}>

/** Adds the command routes of the admin socket to a server, whose owner closes its connections. */
export type ServeCommands = (server: Server, authenticate: Authenticate) => void

/** A command that has arrived by a protocol other than that of the admin socket. */
export interface RemoteCall extends AbortOptions {
  readonly name: string
  /** Reads the input. It is not called for a caller who may not run the command at all. */
  readonly input: () => Promise<unknown>
  readonly conversation: { send(message: object): Promise<void>; receive(): Promise<unknown> }
}

/** Authorizes, executes and audits a caller's command. It never rejects. */
export type CallAs = (
  caller: RemoteCaller,
  call: RemoteCall,
) => Promise<{ readonly result: unknown } | { readonly error: Failure }>
