/** A component that gives `status` reasons to warn about VMs, without any guest that boots. */
import { type Component, defineComponent, type NodeContext } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'

/** The part of the VM manager that stores definitions, which no package exports. */
interface Context extends NodeContext {
  readonly vms: {
    untilKnown(options: AbortOptions): Promise<void>
    readonly definitions: {
      find(name: string, options: AbortOptions): Promise<unknown>
      create(definition: object, options: AbortOptions): Promise<unknown>
    }
  }
}

/** Defines a project's guest with a system from 1970, and a rule that no machine meets. */
async function defineGuest({ vms, membership }: Context, options: AbortOptions): Promise<void> {
  await vms.untilKnown(options)
  if (await vms.definitions.find('photos', options)) return
  const definition = {
    ...{ version: 8, name: 'photos', id: '0123456789abcdef', belongsTo: 'project photos 1' },
    image: { name: 'compose', digest: 'd'.repeat(64), checkedAt: 0 },
    hardware: { architecture: 'x86_64', machineType: 'pc-q35-7.2', cpuModel: 'qemu64-v1' },
    ...{ memoryMebibytes: 256, accelerator: 'tcg', cpus: 1, restart: 'no', ttlMs: 4_000 },
    ...{ backups: 0, unprotected: 'continue', hosts: [membership.node], gateways: [] },
    ...{ isStopped: false, isNew: true, apartFrom: [], ports: [], bootEpoch: '0' },
    rules: { require: ['ssd'] },
  }
  await vms.definitions.create(definition, options)
}

export const component: Component = defineComponent({
  name: 'aged-guests',
  needs: ['vms'],
  starts: 'always',
  commands: {},
  load: async () => (context: Context) => ({
    handlers: {},
    start: ({ signal }) => void defineGuest(context, { signal }),
    offers: () => [{ service: 'replaced-files', details: { vms: ['web'] } }],
    [Symbol.asyncDispose]: async () => {},
  }),
})
