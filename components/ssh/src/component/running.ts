import type { ConfigOf, RunningComponent } from '@mycelium/component'
import { DEFAULT_PORTS } from '@mycelium/component/core'
import type { SSH_COMMANDS } from './commands.ts'
import type { Context, SshDeps } from './context.ts'
import { SERVICE, sshHandlers } from './handlers.ts'
import { hostKeyOf } from './keys.ts'
import { Reconciler } from './reconciler.ts'
import type { SSH_SHAPE } from './settings.ts'
import { SshStore } from './store.ts'

export function createSsh(
  deps: SshDeps,
  { sshPort }: ConfigOf<typeof SSH_SHAPE>,
): RunningComponent<typeof SSH_COMMANDS> {
  const context: Context = {
    ...deps,
    store: new SshStore(deps),
    ports: { own: sshPort, shared: sshPort || DEFAULT_PORTS.sshPort },
    hostKey: () => hostKeyOf(deps.access.authority.deriveSecret('SSH host key')),
  }
  const reconciler = new Reconciler(context)
  return {
    start: () => reconciler.start(),
    handlers: sshHandlers(context, reconciler),
    findings: () => reconciler.faults,
    offers: () => {
      const { addresses } = reconciler
      return addresses.length === 0 ? [] : [{ service: SERVICE, details: { addresses } }]
    },
    [Symbol.asyncDispose]: () => reconciler.stop(),
  }
}
