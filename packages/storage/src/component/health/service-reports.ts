import type { ServiceReport, ServiceState } from '@mycelium/component/core'
import type { VolumeView } from '../commands.ts'
import { guestNameOf } from '../definitions/guest-name.ts'

const STATES: Readonly<Record<VolumeView['state'], ServiceState>> = {
  healthy: 'running',
  degraded: 'unprotected',
  damaged: 'degraded',
  waiting: 'down',
  unavailable: 'down',
  incomplete: 'starting',
}

/** Reports volumes for the verdict. The disk of a guest is left out while it is healthy. */
export function serviceReportsOf(volumes: readonly VolumeView[]): ServiceReport[] {
  return volumes
    .filter(({ belongsTo, state }) => belongsTo === undefined || state !== 'healthy')
    .map(({ name, belongsTo, state, usedOn: node, message, remedy }) => {
      const guest = guestNameOf({ belongsTo })
      const what = guest ? { kind: 'disk', name: guest } : { kind: 'volume', name }
      const details = `mycelium volume show ${name}`
      return { ...what, state: STATES[state], node, message, remedy, details }
    })
}
