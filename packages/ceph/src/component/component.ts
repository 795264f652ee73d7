import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type Component, defineComponent, EXIT_NOT_READY, STATE_SERVICE } from '@mycelium/component'
import { CEPH_KEY, VOLUMES_SERVICE } from '@mycelium/storage/component'
import * as z from 'zod'
import { KEY_FILES } from '../constants.ts'
import { addCeph } from './cli.ts'
import { CEPH_COMMANDS } from './commands.ts'

/** The component that gives volumes the engine `ceph`. It runs while the network has a cluster. */
export const cephComponent: Component = defineComponent({
  name: 'ceph',
  needs: [STATE_SERVICE, VOLUMES_SERVICE],
  records: CEPH_KEY,
  isWantedAtStart: (_, { dataFolder }) =>
    KEY_FILES.some((file) => existsSync(join(dataFolder, 'components', 'ceph', file))),
  commands: CEPH_COMMANDS,
  cli: addCeph,
  status: {
    fields: { ceph: z.string().optional() },
    lines: ({ ceph }: { readonly ceph?: string }) => (ceph === undefined ? [] : [['ceph', ceph]]),
  },
  words: {
    exitCodes: {
      ERR_CEPH_PROGRAM: EXIT_NOT_READY,
      ERR_CEPH_DENIED: EXIT_NOT_READY,
      ERR_CEPH_UNREACHABLE: EXIT_NOT_READY,
    },
  },
  loadSecret: async () => (await import('./secret.ts')).USER_KEY,
  load: async () => (await import('./running.ts')).createCeph,
})
