/** Admits work that goes on after its command, by the present roles of whoever has asked for it. */
import {
  type AccessRule,
  type Actor,
  type Admission,
  ConflictError,
  ForbiddenError,
  type NodeContext,
  type StateService,
} from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { DELEGATIONS_OF_PERSON_MAX } from '../constants.ts'
import {
  type Accounts,
  callerNameOf,
  type Delegation,
  grantsOf,
  type Key,
  type Person,
  validKeys,
} from '../core/accounts.ts'
import { type Grants, parseGrants } from '../core/grants.ts'

type Node = Omit<NodeContext, 'call'> & StateService
type Fields = Readonly<Record<string, unknown>>

/** Every command of the command line loads this file, so it imports the rest on demand. */
const loadCore = () => import('../core/delegations.ts')
const openStore = async (node: Node) => new (await import('./store.ts')).AccessStore(node)

/**
 * Admits a person or an API key as if it had sent a command now. A person needs no login for that.
 * Rejects with `ERR_NODE_FORBIDDEN` if it lacks the role, or no longer exists. A name can pass to
 * another person, so work that acts later uses {@link admitDelegated}.
 *
 * @param name - the name of an `Actor`
 */
export async function admitByName(
  node: Omit<NodeContext, 'call'> & StateService,
  name: string,
  rule: AccessRule,
  input: Readonly<Record<string, unknown>>,
): Promise<Admission> {
  const grantsIn = (accounts: Accounts): Grants => {
    const found = findNamed({ ...accounts, keys: validKeys(accounts, node.clock.unixMs()) }, name)
    if (found) return 'kind' in found ? grantsOf(accounts, found) : parseGrants(found.grants)
    throw new ForbiddenError(`${name} is neither a person nor a valid API key of this network`)
  }
  return await admit(node, { name, grantsIn }, rule, input)
}

/**
 * Admits work by its delegation, with the present roles of whoever has given that. Rejects with
 * `ERR_NODE_FORBIDDEN` if the delegation has ended, or if a role is lacking.
 *
 * @param delegation - its id, the name of the `Actor` that has given it, and what to do once it has
 * ended
 */
export async function admitDelegated(
  node: Node,
  { id, name, remedy }: { readonly id: string; readonly name: string; readonly remedy?: string },
  rule: AccessRule,
  input: Fields,
): Promise<Admission> {
  const { delegationsIn } = await loadCore()
  const grantsIn = (accounts: Accounts): Grants => {
    const held = delegationsIn(accounts, node.clock.unixMs()).find((one) => one.id === id)
    if (held) return grantsOf(accounts, held.key)
    throw new ForbiddenError(`it acts as ${name}, by a login or a key that has ended`, { remedy })
  }
  return await admit(node, { name, grantsIn }, rule, input)
}

/**
 * Lets work act later for a caller, in place of earlier work with the same purpose. `key list`
 * shows the delegation. It ends by `key remove`, and with the caller's login or key. If that has
 * ended already, none is stored. Rejects with `ERR_NODE_CONFLICT` if the caller has too many.
 *
 * @param caller - without a `keyHash`, the delegation ends with the person or API key of that name
 */
export async function delegate(
  node: Node,
  { id, purpose }: Delegation,
  { name, keyHash }: Pick<Actor, 'name' | 'keyHash'>,
  options: AbortOptions,
): Promise<void> {
  const [{ delegationsIn, withDelegation }, store] = [await loadCore(), await openStore(node)]
  await store.change((now) => {
    const holder = keyHash ? now.keys.find(({ hash }) => hash === keyHash) : findNamed(now, name)
    const after = withDelegation(now, purpose, holder && { id, holder })
    const all = delegationsIn(after, node.clock.unixMs())
    const owner = all.find((one) => one.id === id)?.key.person
    const count = all.filter(({ key }) => key.person === owner).length
    if (owner === undefined || count <= DELEGATIONS_OF_PERSON_MAX) return after
    throw new ConflictError(`${owner} may have at most ${DELEGATIONS_OF_PERSON_MAX} delegations`)
  }, options)
}

/** Ends the delegation with this purpose, if there is one. */
export async function endDelegation(
  node: Node,
  purpose: string,
  options: AbortOptions,
): Promise<void> {
  const [{ withDelegation }, store] = [await loadCore(), await openStore(node)]
  await store.change((now) => withDelegation(now, purpose), options)
}

function findNamed({ people, keys }: Accounts, name: string): Person | Key | undefined {
  return (
    people.find((one) => one.name === name) ??
    keys.find((one) => one.kind === 'api' && callerNameOf(one) === name)
  )
}

async function admit(
  node: Node,
  { name, grantsIn }: { readonly name: string; readonly grantsIn: (accounts: Accounts) => Grants },
  rule: AccessRule,
  input: Fields,
): Promise<Admission> {
  const [{ Caller }, { NamespaceContents }, store] = await Promise.all([
    import('./caller.ts'),
    import('./namespace-contents.ts'),
    openStore(node),
  ])
  const current = await node.askState(() => store.read({}))
  const caller = new Caller(
    { ...node, store, contents: new NamespaceContents(node), running: new Map(), runningMax: 1 },
    { name, owner: name, keyHash: '', address: '', current, grantsIn },
  )
  return await caller.admit(rule, input)
}
