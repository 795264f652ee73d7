/** Tests what the commands decide from the roster, on a machine whose programs never start. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createMembership, createSigner } from '@mycelium/identity'
import { createMemoryStore } from '@mycelium/identity/testing'
import { createSystemClock } from '@mycelium/interface/system'
import { createMemoryKeyValueStates } from '@mycelium/interface/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ENABLED_FILE } from '../../src/component/commands.ts'
import type { Context, Enabled } from '../../src/component/context.ts'
import { RosterStore } from '../../src/component/store.ts'
import { createKubernetes } from '../../src/component/running.ts'

const STOCK = { name: 'ann', role: 'server', index: 1, binaries: '/stock' } as const
const PLAIN = { isAgent: false, isExposed: false }

/**
 * Starts a full node that the roster lists as the only server.
 * @param enabled - its saved settings
 */
async function fullNode(enabled?: Partial<Enabled>) {
  const membership = await createMembership({ store: createMemoryStore() })
  await membership.createNetwork({ name: 'garden' })
  const { node } = membership
  const states = createMemoryKeyValueStates({})
  const folder = mkdtempSync(join(tmpdir(), 'kubernetes-'))
  const secrets = new Map<string, Uint8Array>()
  const context = {
    ...{ folder, membership, clock: createSystemClock(), logger: { log: () => {} } },
    ...{ state: states.states[0], network: membership.state?.network },
    signer: createSigner(membership.nodePrivateKey().subarray(0, 32)),
    fabric: { nodeId: node, peers: [] },
    askState: (ask: () => Promise<unknown>) => ask(),
    csi: { serve: () => Promise.reject(new Error('no kubelet here')) },
    kubernetesStore: {
      erase: async () => secrets.clear(),
      secretOnce: async (name: string, made: Uint8Array) => secrets.set(name, made).get(name),
    },
  } as unknown as Context
  {
    await using roster = new RosterStore(context)
    await roster.change(() => ({ distribution: 'stock', machines: [{ ...STOCK, node }] }), {})
  }
  const note = join(folder, ENABLED_FILE)
  if (enabled) writeFileSync(note, JSON.stringify({ ...STOCK, node, ...enabled }))
  const part = createKubernetes(context)
  onTestFinished(async () => {
    await part[Symbol.asyncDispose]?.()
    await states.stop()
    await membership[Symbol.asyncDispose]()
    rmSync(folder, { recursive: true })
  })
  await part.start?.(new AbortController())
  const { handlers } = part
  return {
    ...{ part, secrets, note },
    status: async () => await handlers['kubernetes.status']({}, {}),
    enable: async (input: object) =>
      await handlers['kubernetes.enable']({ ...PLAIN, ...input }, {}),
    disable: async (isErasing: boolean) => await handlers['kubernetes.disable']({ isErasing }, {}),
    kubeconfig: async (server: string) => await handlers['kubernetes.kubeconfig']({ server }, {}),
  }
}

it('resumes after a restart, and reports what prevents it from starting', async () => {
  const { part, status } = await fullNode({})
  expect(await part.irreplaceable?.()).toEqual(['the machine ann of Kubernetes'])
  await vi.waitFor(async () => {
    expect(await status()).toMatchObject({
      state: 'starting',
      troubles: ['the volume driver: no kubelet here'],
      machines: [{ name: 'ann', address: '10.42.1.1', isSelf: true, isReached: true }],
    })
  }, 60_000)
})

it("stays disabled if it was enabled under the node's previous key", async () => {
  const { part, status } = await fullNode({ node: 'former' })
  expect([part.isBusy?.(), (await status()).state]).toEqual([false, 'disabled'])
})

it.for([{ name: 'bob', binaries: '/stock' }, { isAgent: true, binaries: '/stock' }, {}])(
  'refuses to change name, role or binaries while it is enabled: %j',
  async (input) => {
    const { enable } = await fullNode({})
    await expect(enable(input)).rejects.toThrow('it is enabled as the server ann, on /stock')
  },
)

it('gives a kubeconfig for other computers only while it is exposed', async () => {
  const { enable, kubeconfig, note } = await fullNode({})
  const server = 'https://192.168.1.5:6443'
  await expect(kubeconfig(server)).rejects.toThrow('other computers cannot reach')
  await enable({ binaries: '/stock', isExposed: true })
  expect(JSON.parse(readFileSync(note, 'utf8'))).toMatchObject({ isExposed: true })
  expect((await kubeconfig(server)).kubeconfig).toContain(server)
  await enable({ binaries: '/stock' })
  await expect(kubeconfig(server)).rejects.toThrow('other computers cannot reach')
})

it.for([false, true])('completes an interrupted disable; erasing: %s', async (isErasing) => {
  const { disable, secrets } = await fullNode()
  secrets.set('cluster', Uint8Array.of(1))
  expect(await disable(isErasing)).toMatchObject({
    machines: [],
    distribution: isErasing ? undefined : 'stock',
  })
  expect(secrets.has('cluster')).toBe(!isErasing)
})
