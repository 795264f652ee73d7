import { join } from 'node:path'
import {
  codeOf,
  type Component,
  defineComponent,
  EXIT_CONFLICT,
  EXIT_NOT_READY,
  EXIT_USAGE,
  STATE_SERVICE,
} from '@mycelium/component'
import { commandEvents } from '@mycelium/component/core'
import { NODE_LINKS_SERVICE } from '@mycelium/rhizomorph/component'
import * as z from 'zod'
import { addVolume } from './cli.ts'
import { VOLUME_COMMANDS } from './commands.ts'
import { volumeMetrics } from './health/metrics.ts'
import { listCopies, VOLUMES_PREFIX } from './paths.ts'
import { VOLUMES_SERVICE } from './service.ts'
import { VOLUMES_SHAPE } from './settings.ts'

const REMEDIES: Readonly<Record<string, string>> = {
  ERR_STORAGE_NOT_FOUND: 'see mycelium volume list',
  ERR_STORAGE_EXISTS: 'choose another name',
  ERR_STORAGE_NO_ENGINE:
    'mycelium ceph add --monitors HOSTS --pool POOL, or use the engine embedded',
  ERR_STORAGE_PLACEMENT:
    'ask for a smaller size, fewer replicas or a lower class, or add a machine',
}

/** The component for replicated volumes. It runs on every node once the network has a volume. */
export const volumesComponent: Component = defineComponent({
  name: VOLUMES_SERVICE,
  needs: [NODE_LINKS_SERVICE, STATE_SERVICE],
  records: VOLUMES_PREFIX,
  isWantedAtStart: async (_, { dataFolder }) =>
    (await listCopies(join(dataFolder, 'components', 'volumes'))).length > 0,
  settings: { shape: VOLUMES_SHAPE, sharing: 'network' },
  commands: VOLUME_COMMANDS,
  cli: addVolume,
  idleMetrics: volumeMetrics([]),
  status: {
    fields: { volumes: z.string().optional() },
    lines: ({ volumes }: { readonly volumes?: string }) =>
      volumes === undefined ? [] : [['volumes', volumes]],
  },
  words: {
    exitCodes: {
      ERR_STORAGE_NOT_FOUND: EXIT_USAGE,
      ERR_STORAGE_EXISTS: EXIT_CONFLICT,
      ERR_STORAGE_WRITES_LOST: EXIT_CONFLICT,
      ERR_STORAGE_PLACEMENT: EXIT_NOT_READY,
      ERR_STORAGE_NO_ENGINE: EXIT_NOT_READY,
      ERR_STORAGE_COPY: EXIT_NOT_READY,
      ERR_STORAGE_SNAPSHOT: EXIT_NOT_READY,
    },
    remedyOf: (error) => REMEDIES[codeOf(error)],
    history: {
      ...commandEvents('volume', { 'volume.create': 'created', 'volume.delete': 'deleted' }),
      'state of a volume': ({ volume = '', guest, state, why, isNews, isLastReplica }) => {
        if (isNews !== 'true') return undefined
        const isTrouble = state !== 'healthy'
        const what = guest ? `disk of ${guest}` : `volume ${volume}`
        const now = isLastReplica === 'true' ? 'works, but has only 1 replica' : 'is healthy again'
        const message = `The ${what} ${isTrouble ? `is ${state}: ${why}` : now}.`
        return {
          type: `volume.${state}`,
          subject: guest ?? volume,
          ...(guest && { occurrence: 'disk' }),
          message,
          isTrouble,
        }
      },
    },
    sentences: {
      'state of a volume': ({ volume, state, why }) => `volume ${volume} is ${state}: ${why}`,
    },
  },
  loadOffline: async () => ({
    irreplaceable: async ({ folder }) =>
      (await listCopies(folder)).length > 0
        ? ['the data of volumes (start the daemon to see which)']
        : [],
  }),
  loadSecret: async () => (await import('./definitions/secret.ts')).VOLUME_KEY,
  loadPeers: async () => (await import('./peer-rpc.ts')).PEERS,
  load: async () => (await import('./running.ts')).createVolumes,
})
