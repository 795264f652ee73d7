/** The names that a gateway answers itself. */
import { addressesFor, type NamedVm } from './guest-names.ts'
import { plainAnswerOf, readQuery } from './mdns.ts'

export interface NameQuery {
  /** The IPv4 address from which the query came. */
  readonly asker: string
  /** The name in lower case, without a final dot. */
  readonly name: string
}

/**
 * Returns the IPv4 addresses of a name. An empty list means that the name does not exist.
 * `undefined` leaves it to the next resolver, and in the end to the machine's name servers.
 */
export type Resolver = (query: NameQuery) => readonly string[] | undefined

/** Answers a DNS query, unless it is malformed or the resolver leaves its name to others. */
export function answerWith(
  resolve: Resolver,
  message: Uint8Array,
  asker: string,
): Uint8Array | undefined {
  const { id = 0, questions: [question] = [] } = readQuery(message) ?? {}
  const addresses = question && resolve({ asker, name: question.name.toLowerCase() })
  return question && addresses && plainAnswerOf(id, question, ...addresses)
}

export class NameTable {
  /** The published VMs. Guests receive no multicast, so they ask for `.local` names here. */
  published: readonly NamedVm[] = []
  /** The HTTPS names of each VM, which lead to its VM address. */
  routed: ReadonlyMap<string, readonly string[]> = new Map()
  readonly #resolvers = new Set<Resolver>()
  readonly #addressOf: (vm: string) => string | undefined

  constructor(addressOf: (vm: string) => string | undefined) {
    this.#addressOf = addressOf
  }

  /**
   * Adds a resolver for the names that are neither published nor routed.
   * @returns a function that removes it
   */
  add(resolver: Resolver): () => void {
    this.#resolvers.add(resolver)
    return () => void this.#resolvers.delete(resolver)
  }

  readonly resolve: Resolver = (query) => {
    const { asker, name } = query
    const [vm] = [...this.routed].find(([, names]) => names.includes(name)) ?? []
    const known = addressesFor(asker, this.published).get(name) ?? (vm && this.#addressOf(vm))
    if (known) return [known]
    for (const resolver of this.#resolvers) {
      const addresses = resolver(query)
      if (addresses) return addresses
    }
    return undefined
  }

  /** Returns a VM's published and routed names. */
  of(vm: string): readonly string[] {
    const address = this.#addressOf(vm)
    const { names = [] } = this.published.find(({ vmAddress }) => vmAddress === address) ?? {}
    return [...names, ...(this.routed.get(vm) ?? [])]
  }
}
