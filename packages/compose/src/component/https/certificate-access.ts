import { retry, within } from '@mycelium/interface/system'
import { PROXY_SERVICE } from '../../core/https/proxy-backends.ts'
import type { ProxyCertificates } from '../../engine/apply/proxy.ts'
import type { Context } from '../context.ts'
import { isUnreachable, withEngine } from '../guest/engine-access.ts'
import { findGuest } from '../guest/vm.ts'

const LIST_MS_MAX = 120_000
/** A step is repeated for longer than a daemon takes to restart. */
const RETRIES = { isTransient: isUnreachable, msMax: 60_000, pauseMs: 500 }

/** What `PROJECTS_SERVICE` adds for the component that issues certificates. */
export interface CertificatesOfProjects {
  /** Runs `work` with a project's proxy. Resolves with undefined if it is stopped or removed. */
  readonly withCertificates: <Answer>(
    project: string,
    signal: AbortSignal,
    work: (certificates: ProxyCertificates) => Promise<Answer>,
  ) => Promise<Answer | undefined>
}

export function certificateAccess(context: Context): CertificatesOfProjects['withCertificates'] {
  return async (project, signal, work) => {
    const record = await context.records.find(project, { signal })
    const vm = record && (await findGuest(context, record, { signal }))
    if (!record || !vm || vm.state === 'stopped') return undefined
    // Steps are repeated while the guest is unreachable. A failed check would discard a signed
    // certificate, and the next one waits for minutes to spare the CA's rate limits.
    const patience = { ...RETRIES, signal, clock: context.clock }
    return await withEngine(context, record, async (engine) => {
      const services = await retry(patience, () =>
        within(LIST_MS_MAX, signal, (signal) => engine.services({ signal })),
      )
      // After `--no-start`, the first check is due when the project starts.
      const isUnstarted = services.some(
        ({ name, state }) => name === PROXY_SERVICE && state === 'created',
      )
      if (isUnstarted) return undefined
      const proxy = engine.certificates({ signal })
      return await work({
        served: (name) => retry(patience, () => proxy.served(name)),
        request: (kind, names) => retry(patience, () => proxy.request(kind, names)),
        install: (kind, chain) => retry(patience, () => proxy.install(kind, chain)),
      })
    })
  }
}
