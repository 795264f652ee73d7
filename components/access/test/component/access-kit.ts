/** The component on a test network. Its listeners are real, on free ports of loopback. */
import type { Component, NodeContext, RemoteCaller, SharedState } from '@mycelium/component'
import { createTestNetwork, type TestNode, type TestNodeType } from '@mycelium/component/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { onTestFinished } from 'vitest'
import { accessComponent } from '../../src/component/component.ts'
import type { AccessContext } from '../../src/component/services.ts'

export const ADDRESS = '192.0.2.1'
export const FORBIDDEN = { code: 'ERR_NODE_FORBIDDEN' }

interface Issued {
  readonly secret: string
  readonly token: string
  readonly ca: string
}

export const contextOf = (node: TestNode) =>
  node.contextWith<AccessContext & SharedState>(['state', 'access'])

/** Authenticates a request with this key, as the listener does. */
export async function callerAt(node: TestNode, secret: string): Promise<RemoteCaller> {
  const { access } = await contextOf(node)
  return await access.authenticate({ authorization: `Bearer ${secret}` }, ADDRESS)
}

/** Runs a command as the holder of a key. */
export async function callWith(node: TestNode, secret: string, name: string, input: object = {}) {
  return await node.call(name, input, { caller: await callerAt(node, secret) })
}

/** Returns the component with some members of its context replaced. */
export function accessWith(change: (context: NodeContext & SharedState) => object): Component {
  return {
    ...accessComponent,
    load: async () => {
      const create = await accessComponent.load!()
      return (context, config) => create({ ...context, ...change(context as never) }, config)
    },
  }
}

export async function openAccess(
  nodes: readonly TestNodeType[] = ['full', 'full'],
  { components = [accessComponent], accessPort = 0, staleLogins = true } = {},
) {
  const clock = createVirtualClock()
  const init = { components, nodes, settings: { accessPort, staleLogins } }
  const network = await createTestNetwork({ clock }, init)
  onTestFinished(() => network[Symbol.asyncDispose]())
  const [one, two] = network.nodes as [TestNode, TestNode]
  // The first import is real I/O, during which the virtual time would run away.
  await accessComponent.load?.()
  await accessComponent.loadNamespaced?.()

  /** Advances the clock until the command has ended. A token waits for the other listeners. */
  const issue = async (command: Promise<unknown>): Promise<Issued> => {
    let hasEnded = false
    void Promise.allSettled([command]).then(() => (hasEnded = true))
    await clock.runUntil(() => hasEnded)
    return (await command) as Issued
  }
  /** Adds a person, and returns the key of a login. */
  const logIn = async (name: string, ...grants: string[]): Promise<string> => {
    const { secret } = await issue(one.call('person.add', { name, grants }))
    return ((await callWith(one, secret, 'access.login')) as Issued).secret
  }
  return { clock, network, one, two, issue, logIn }
}
