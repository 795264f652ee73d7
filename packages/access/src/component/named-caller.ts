/** Admits work that goes on after its command, by the present roles of whoever has asked for it. */
import {
  type AccessRule,
  type Admission,
  ForbiddenError,
  type NodeContext,
  type StateService,
} from '@mycelium/component'
import { type Accounts, callerNameOf, grantsOf, validKeys } from '../core/accounts.ts'
import { type Grants, parseGrants } from '../core/grants.ts'

/**
 * Admits a person or an API key as if it had sent a command now. A person needs no login for that.
 * Rejects with `ERR_NODE_FORBIDDEN` if it lacks the role, or no longer exists.
 *
 * @param name - the name of an `Actor`
 */
export async function admitByName(
  node: Omit<NodeContext, 'call'> & StateService,
  name: string,
  rule: AccessRule,
  input: Readonly<Record<string, unknown>>,
): Promise<Admission> {
  // Every command of the command line loads this file.
  const [{ Caller }, { NamespaceContents }, { AccessStore }] = await Promise.all([
    import('./caller.ts'),
    import('./namespace-contents.ts'),
    import('./store.ts'),
  ])
  const grantsIn = (accounts: Accounts): Grants => {
    const person = accounts.people.find((one) => one.name === name)
    if (person) return parseGrants(person.grants)
    const keys = validKeys(accounts, node.clock.unixMs())
    const key = keys.find((one) => one.kind === 'api' && callerNameOf(one) === name)
    if (key) return grantsOf(accounts, key)
    throw new ForbiddenError(`${name} is neither a person nor a valid API key of this network`)
  }
  const store = new AccessStore(node)
  const current = await node.askState(() => store.read({}))
  const caller = new Caller(
    { ...node, store, contents: new NamespaceContents(node), running: new Map(), runningMax: 1 },
    { name, owner: name, keyHash: '', address: '', current, grantsIn },
  )
  return await caller.admit(rule, input)
}
