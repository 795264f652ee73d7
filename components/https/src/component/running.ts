import { NotReadyError, type RunningComponent } from '@mycelium/component'
import { SiteStore } from '@mycelium/compose/component'
import type { Commands } from './commands.ts'
import type { Context, HttpsDeps } from './context.ts'
import { certificatesOf, findingsOf } from './describe.ts'
import { removeDomain, renew, setDomain, showDomain } from './handlers.ts'
import { reconcile } from './reconciler.ts'
import { DomainStore } from './store.ts'

/** Creates the running component, with its command handlers and its reconciler. */
export function createHttps(deps: HttpsDeps): RunningComponent<Commands> {
  const context: Context = { ...deps, sites: new SiteStore(deps), domains: new DomainStore(deps) }
  const { askState, sites, access } = context
  const stopped = new AbortController()
  let reconciling: Promise<void> | undefined
  return {
    start: () => void (reconciling = reconcile(context, stopped.signal)),
    handlers: {
      'domain.show': (_, options) => askState(() => showDomain(context, options)),
      'domain.set': (input, options) => askState(() => setDomain(context, input, options)),
      'domain.remove': (_, options) => askState(() => removeDomain(context, options)),
      'https.list': async (_, options) => ({
        certificates: (await askState(() => sites.list(options))).flatMap(certificatesOf),
        authority: access.authority.certificate,
      }),
      'https.renew': async ({ name }, { signal = stopped.signal }) => ({
        certificates: await askState(() => renew(context, name, signal)),
      }),
    },
    findings: ({ isPoll }) => (isPoll ? [] : findingsOf(context)),
    [Symbol.asyncDispose]: async () => {
      stopped.abort(new NotReadyError('the node is stopping'))
      await reconciling
    },
  }
}
