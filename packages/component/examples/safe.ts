/** A component that keeps the code of a safe for the full nodes, and replaces it on request. */
import {
  acquireLock,
  type Component,
  defineComponent,
  defineFindings,
  nodeId,
  nothing,
  requireFullNode,
  STATE_SERVICE,
  UsageError,
} from '@mycelium/component'
import { PeerRequest } from '@mycelium/component/peers'
import { NamedStore, SharedSecret } from '@mycelium/component/records'
import type { NodeId } from '@mycelium/interface'
import * as z from 'zod'

const PREFIX = 'config/safe/'
const schema = z.looseObject({ digits: z.int(), copies: z.record(z.string(), z.string()) })

const CODE = new SharedSecret<z.output<typeof schema>>({
  records: PREFIX,
  field: 'copies',
  purposeOf: () => 'code of the safe',
  owner: 'the safe',
  contents: { 'safe-code': { title: 'the code of the safe', fix: 'mycelium safe new-code' } },
})

const TRY_CODE = new PeerRequest({
  name: 'safe',
  summary: 'try a code of the safe',
  callers: 'full-nodes',
  request: z.string().max(12),
  response: z.boolean(),
  auditAs: () => 'try',
})

const FINDINGS = defineFindings({
  'safe-weak': {
    scope: 'network',
    severity: 'warning',
    message: 'the code of the safe has only {digits} digits',
    fix: 'mycelium safe new-code --digits 8',
  },
})

const ADMIN = { authority: 'admin', where: 'daemon' } as const

export const component: Component = defineComponent({
  name: 'safe',
  needs: [STATE_SERVICE],
  records: PREFIX,
  commands: {
    'safe.new-code': {
      ...ADMIN,
      summary: 'Give the safe a new code',
      input: z.object({ digits: z.int().min(1).max(12).default(8) }),
      output: z.object({ code: z.string() }),
    },
    'safe.try': {
      ...ADMIN,
      summary: 'Have a full node try a code',
      input: z.object({ node: nodeId, code: z.string().max(12) }),
      output: z.object({ isRight: z.boolean() }),
    },
    'safe.remove': { ...ADMIN, summary: 'Forget the safe', input: nothing, output: nothing },
  },
  loadSecret: async () => CODE,
  loadPeers: async () => [TRY_CODE],
  load: async () => (context) => {
    const store = new NamedStore(context, PREFIX, schema)
    const following = store.follow()
    const serving = TRY_CODE.serve(context, async (code, { signal }) => {
      const safe = await store.find('main', { signal })
      if (safe === undefined) throw new UsageError('there is no safe')
      return CODE.open(context, safe).toString() === code
    })
    return {
      handlers: {
        'safe.new-code': async ({ digits }, options) => {
          requireFullNode(context, 'change the code')
          // A real safe would be programmed under this lock, by one node at a time.
          const lock = await acquireLock(context, 'safe/code', options)
          const code = Array.from(context.random.bytes(digits), (byte) => byte % 10).join('')
          const safe = { digits, copies: {} }
          try {
            await store.replace(
              'main',
              (previous) => CODE.seal(context, safe, Buffer.from(code), { previous }),
              { signal: lock.signal },
            )
          } finally {
            await lock[Symbol.asyncDispose]()
          }
          return { code }
        },
        'safe.try': async ({ node, code }, options) => ({
          isRight: await TRY_CODE.ask(context, node as NodeId, code, options),
        }),
        'safe.remove': (_, options) =>
          store.replace('main', () => undefined, options).then(() => ({})),
      },
      findings: () =>
        store.all.flatMap(({ digits }) => (digits < 8 ? FINDINGS['safe-weak']({ digits }) : [])),
      [Symbol.asyncDispose]: async () => {
        serving[Symbol.dispose]()
        await following[Symbol.asyncDispose]()
      },
    }
  },
})
