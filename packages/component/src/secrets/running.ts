import type { AbortOptions } from '@mycelium/interface'
import { withTimeout } from '@mycelium/interface/system'
import { type KnownSecret, summarizeSecrets } from '../core/known-secrets.ts'
import { isFullNode } from '../toolkit/full-node.ts'
import type { RunningComponent } from '../contract/running-component.ts'
import type { SECRET_COMMANDS } from './commands.ts'
import type { Context } from './context.ts'
import { FINDINGS } from './findings.ts'
import { accept, listKnown, withNames } from './handlers.ts'
import { Reconciler } from './reconciler.ts'

/** How long `revoke` waits for a majority, before it uses this node's copy of the records. */
const READ_MS_MAX = 2_000
/** How long a node that does not follow the records reports what it has read for a verdict. */
const FRESH_MS = 10_000

export function createSecrets(context: Context): RunningComponent<typeof SECRET_COMMANDS> {
  const { clock, askState } = context
  const reconciler = new Reconciler(context)
  let read = { secrets: [] as readonly KnownSecret[], until: -Infinity }
  const known = (): readonly KnownSecret[] => {
    if (isFullNode(context)) return reconciler.known
    return clock.now() < read.until ? read.secrets : []
  }
  const readOrCached = (options: AbortOptions): Promise<KnownSecret[]> =>
    withTimeout({ clock, ms: READ_MS_MAX, ...options }, (signal) =>
      listKnown(context, { signal }),
    ).catch(() => reconciler.known)
  return {
    start: () => reconciler.start(),
    handlers: {
      'secrets.list': (_, options) =>
        askState(async () => withNames(context, await listKnown(context, options), options)),
      'secrets.accept': (input, options) =>
        askState(async () => withNames(context, await accept(context, input, options), options)),
    },
    secretsKnownTo: async (node, options) =>
      (await readOrCached(options)).filter(({ nodes }) => nodes.includes(node)),
    // Secrets are no service, but the verdict includes their findings.
    survey: async (options) => {
      if (!isFullNode(context))
        read = { secrets: await listKnown(context, options), until: clock.now() + FRESH_MS }
      return []
    },
    findings: ({ isPoll }) => {
      const secrets = isPoll ? [] : known()
      return summarizeSecrets(secrets).map(({ content: secret, what, fix }) => {
        const isLockedOut = secrets.some((one) => one.content === secret && one.lockedOut)
        const kind = isLockedOut ? 'revoked or locked-out' : 'revoked'
        return FINDINGS['secret-known']({ secret, kind, what, fix })
      })
    },
    [Symbol.asyncDispose]: () => reconciler[Symbol.asyncDispose](),
  }
}
