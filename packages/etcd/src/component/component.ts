import { type Component, defineComponent } from '@mycelium/component'
import { PRIMARY_SERVICE } from '@mycelium/spores/component'
import { addEtcd } from './cli.ts'
import { ETCD_COMMANDS } from './commands.ts'
import { ETCD_SERVICE } from './service.ts'
import { ETCD_SHAPE } from './settings.ts'

/** The etcd API of a node, with one key space for users and one for Kubernetes. */
export const etcdComponent: Component = defineComponent({
  name: ETCD_SERVICE,
  needs: [PRIMARY_SERVICE],
  isWantedAtStart: ({ etcdListen }) => etcdListen !== '',
  settings: {
    shape: ETCD_SHAPE,
    sharing: 'network',
    flags: {
      etcdListen: [
        '--etcd-listen <address>',
        'serve the etcd API on this address, such as 0.0.0.0:2379',
      ],
    },
  },
  commands: ETCD_COMMANDS,
  cli: addEtcd,
  secretRecords: ['config/etcd/'],
  loadSecret: async () => (await import('./secret.ts')).AUTHORITY_SECRET,
  load: async () => (await import('./running.ts')).createEtcd,
})
