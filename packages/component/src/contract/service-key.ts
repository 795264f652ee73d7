/** The types with which the compiler checks what one component takes from another. */
import type { AbortOptions } from '@mycelium/interface'
import type { CommandSpecs, OptionsOf, ResultOf } from '../commands/command-spec.ts'
import type { Links, NodeContext, StateService } from './node-context.ts'
import type { ActorOptions } from '../commands/remote-caller.ts'

/**
 * The name of a component, with the type of what it adds to the context of those that need it. The
 * node's own services and its hooks have such keys too.
 */
export interface ServiceKey<Service extends object = object> {
  readonly name: string
  /** A key never has it. It only carries the type. */
  readonly service?: Service
}

/** A hook or a service, under the name of its key. */
export type Implementation = Required<ServiceKey>

/** Pairs a key with a value of its type, as `hooks` takes them. */
export function implement<Service extends object>(
  { name }: ServiceKey<Service>,
  service: NoInfer<Service>,
): Implementation {
  return { name, service }
}

/** All that the components with these keys provide. */
export type ServicesOf<Keys extends readonly ServiceKey[]> = Keys extends readonly [
  ServiceKey<infer Service>,
  ...infer Rest extends readonly ServiceKey[],
]
  ? Service & ServicesOf<Rest>
  : object

/** The shared state, its leases and the directory of services. */
export const STATE_SERVICE: ServiceKey<StateService> = { name: 'state' }

/** Channels to other nodes. */
export const LINKS_SERVICE: ServiceKey<Links> = { name: 'links' }

/** Runs one of these commands on this node, as `NodeContext.call` does. */
export type Caller<Specs extends CommandSpecs> = <Name extends keyof Specs & string>(
  name: Name,
  input: OptionsOf<Specs[Name]>,
  options: AbortOptions & ActorOptions,
) => Promise<ResultOf<Specs[Name]>>

/** Returns a context's `call` with the types of some commands. */
export function callerOf<Specs extends CommandSpecs>({
  call,
}: Pick<NodeContext, 'call'>): Caller<Specs> {
  // SAFETY: a node checks each input, and a handler's result follows its specification.
  return call as Caller<Specs>
}
