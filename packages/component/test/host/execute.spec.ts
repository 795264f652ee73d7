import { expect, it, onTestFinished } from 'vitest'
import * as z from 'zod'
import { defineComponent } from '../../src/contract/component.ts'
import { ForbiddenError } from '../../src/errors.ts'
import { CHANGES_BURST, REFUSALS_BURST } from '../../src/toolkit/refusal-audit.ts'
import type { RemoteCaller } from '../../src/commands/remote-caller.ts'
import { createTestNetwork } from '../../src/testing.ts'

const COMMAND = {
  summary: '',
  authority: 'admin',
  where: 'daemon',
  access: { role: 'read', on: 'network' },
  input: z.object({
    name: z.unknown().optional(),
    secret: z.string().optional(),
    url: z.string().optional(),
  }),
  output: z.unknown(),
} as const
const AUDITED = {
  ...COMMAND,
  isAudited: true,
  auditedFields: ['name'],
  auditedUrls: ['url'],
} as const

function forbid(): never {
  throw new ForbiddenError('no')
}

const safe = defineComponent({
  name: 'safe',
  commands: {
    'safe.look': COMMAND,
    'safe.wait': COMMAND,
    'safe.open': AUDITED,
    'safe.knock': AUDITED,
    'safe.ring': AUDITED,
  },
  load: async () => () => ({
    handlers: {
      'safe.look': forbid,
      'safe.wait': () => new Promise(() => {}),
      'safe.open': forbid,
      'safe.knock': () => ({}),
      'safe.ring': () => ({}),
    },
  }),
})

async function open() {
  const network = await createTestNetwork({}, { components: [safe] })
  onTestFinished(() => network[Symbol.asyncDispose]())
  const revocation = new AbortController()
  const caller: RemoteCaller = {
    name: 'eve',
    address: 'afar',
    screen: () => {},
    admit: async () => ({
      actor: { name: 'eve', keyHash: '' },
      revoked: revocation.signal,
      filter: async (result) => result,
      [Symbol.dispose]: () => {},
    }),
  }
  return { node: network.nodes[0]!, caller, revocation }
}

it("audits a handler's refusal once, whether or not its command is audited", async () => {
  const { node, caller } = await open()
  const input = { name: 'front', secret: 'made-up' }
  await expect(node.call('safe.look', input, { caller })).rejects.toThrow('no')
  await expect(node.call('safe.open', input, { caller })).rejects.toThrow('no')
  await expect(node.call('safe.look', input)).rejects.toThrow('no')
  const refusal = { address: 'afar', reason: 'refused: no' }
  expect(node.audit).toEqual([
    { ...refusal, event: 'command:safe-look', detail: { caller: 'eve' } },
    { ...refusal, event: 'command:safe-open', detail: { name: 'front', caller: 'eve' } },
    { event: 'command:safe-look', reason: 'refused: no' },
  ])
})

it('audits the end of a command whose caller has lost the permission', async () => {
  const { node, caller, revocation } = await open()
  const waiting = node.call('safe.wait', {}, { caller })
  revocation.abort(new ForbiddenError('revoked'))
  await expect(waiting).rejects.toThrow('revoked')
  expect(node.audit).toMatchObject([{ reason: 'refused: revoked' }])
})

it('sums a flood of refusals, and writes the sum when the node ends', async () => {
  const { node, caller } = await open()
  for (let index = 0; index < REFUSALS_BURST + 5; index++)
    await expect(node.call('safe.open', {}, { caller })).rejects.toThrow('no')
  await node.kill()
  expect(node.audit.slice(REFUSALS_BURST)).toMatchObject([{ detail: { caller: 'eve', count: 5 } }])
})

it("sums a flood of changes, and hides neither other commands nor the owner's", async () => {
  const { node, caller } = await open()
  for (let index = 0; index < CHANGES_BURST + 5; index++)
    await node.call('safe.knock', { name: index }, { caller })
  await node.call('safe.ring', { name: 'back' }, { caller })
  await node.call('safe.knock', { name: 'front' })
  await node.kill()
  expect(node.audit.slice(CHANGES_BURST)).toMatchObject([
    { event: 'command:safe-knock', detail: { name: 'front' } },
    { event: 'command:safe-knock', detail: { caller: 'eve' }, reason: 'the last of 5' },
    { event: 'command:safe-ring', detail: { caller: 'eve', name: 'back' } },
  ])
})

it('audits a URL without its login', async () => {
  const { node } = await open()
  await node.call('safe.knock', { url: 'davs://ann:made-up@nas/votes' })
  expect(node.audit).toMatchObject([{ detail: { url: 'davs://nas/votes' } }])
})

it('audits a structured field as JSON', async () => {
  const { node } = await open()
  await node.call('safe.knock', { name: [{ port: 80 }, 'back'] })
  expect(node.audit).toMatchObject([{ detail: { name: '{"port":80},back' } }])
})
