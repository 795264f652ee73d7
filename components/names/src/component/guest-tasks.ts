import type { Finding, RunningComponent } from '@mycelium/component'
import { advisedOf } from '@mycelium/interface/errors'
import { TASK_API, type TaskCaller, type TasksOfNode } from '@mycelium/tasks/component'
import type { GatewayOfNode } from '@mycelium/vms'
import { FINDINGS } from './findings.ts'

type Gateway = NonNullable<GatewayOfNode['vms']['own']['gateway']>

/**
 * Creates the running component. A gateway answers the name of the tasks' API, and redirects its
 * address to a local listener. That knows a guest by its address, which a guest cannot forge.
 */
export function createGuestTasks(deps: GatewayOfNode & TasksOfNode): RunningComponent {
  const ends = new AsyncDisposableStack()
  let findings: readonly Finding[] = []
  let forget: (() => void) | undefined
  let opened: Promise<void> | undefined
  const open = async (gateway: Gateway): Promise<void> => {
    if (!gateway.hasInterface) throw new Error('its gateway has no TAP interface')
    const callerAt = (client: string): TaskCaller | undefined => {
      const { definition } = gateway.guests.find(({ address }) => address === client) ?? {}
      if (definition === undefined || definition.isIsolated) return undefined
      const { name, namespace, belongsTo } = definition
      return { kind: 'guest', name, namespace, belongsTo }
    }
    const host = gateway.address.replace(/\/.*/, '')
    const { port: localPort } = ends.use(await deps.serveTaskApi({ host, callerAt }))
    const { name, address, port } = TASK_API
    // Guests without a grant reach it too, so that they learn why they are refused.
    gateway.redirect([{ address, port, localPort }], name)
    ends.defer(() => gateway.redirect([], name))
    ends.defer(gateway.names.add((query) => (query.name === name ? [address] : undefined)))
  }
  return {
    handlers: {},
    start: () => {
      forget = deps.vms.own.whenOpen((gateway) => {
        opened = open(gateway).catch((error: unknown) => {
          findings = [FINDINGS['tasks-gateway']({ why: advisedOf(error) })]
        })
      })
    },
    findings: () => findings,
    [Symbol.asyncDispose]: async () => {
      forget?.()
      await opened
      await ends.disposeAsync()
    },
  }
}
