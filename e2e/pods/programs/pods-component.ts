/**
 * A test component that replaces Kubernetes. It drives `cni` and `csi`, and records their writes.
 */
import { join } from 'node:path'
import type { Cluster } from '@mycelium/cni'
import type { CniOfNode } from '@mycelium/cni/component'
import type { Component, NodeContext } from '@mycelium/component'
import type { StorageObjects } from '@mycelium/csi'
import type { CsiOfNode } from '@mycelium/csi/component'
import * as z from 'zod'

export interface Write {
  readonly path: string
  readonly body: object | undefined
}

const input = z.object({ verb: z.string(), given: z.unknown().optional() })

async function open({ cni, csi, paths }: NodeContext & CniOfNode & CsiOfNode) {
  const at = (name: string): string => join(paths.dataFolder, name)
  const folders = { pluginFolder: at('bin'), configFolder: at('net.d') }
  const network = await cni.open({ clusterRange: '10.42.0.0/16', ...folders })
  const plugin = await csi.serve({ nodeName: 'worker', kubeletFolder: at('kubelet') })
  const writes: Write[] = []
  const keep = async (path: string, body?: object): Promise<unknown> => writes.push({ path, body })
  const provisioner = await csi.provision({ create: keep, patch: keep, delete: (it) => keep(it) })
  const verbs: Record<string, (given: never) => unknown> = {
    cluster: (cluster: Cluster) => network.update(cluster),
    objects: (objects: StorageObjects) => provisioner.update(objects),
    status: () => ({ network: network.status(), plugin: plugin.status() }),
    writes: () => writes.splice(0),
    release: () => plugin.releaseAll(),
  }
  return { verbs, stop: () => Promise.all([plugin.stop(), provisioner.stop()]) }
}

export const component: Component = {
  name: 'pods',
  needs: ['cni', 'csi'],
  starts: 'always',
  commands: {
    'pods.do': {
      summary: 'Does what Kubernetes would.',
      authority: 'admin',
      where: 'daemon',
      input,
      output: z.object({}),
    },
  },
  load: async () => async (context) => {
    const { verbs, stop } = await open(context as Parameters<typeof open>[0])
    return {
      handlers: {
        'pods.do': async (asked) => {
          const { verb, given } = input.parse(asked)
          return { result: await verbs[verb]?.(given as never) }
        },
      },
      [Symbol.asyncDispose]: async () => void (await stop()),
    }
  },
}
