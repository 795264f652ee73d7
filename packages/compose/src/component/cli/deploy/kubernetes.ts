/** Extracts the workloads of a Kubernetes manifest for `selectModel`. */
import { UsageError } from '@mycelium/component'
import { bytesOfQuantity } from '@mycelium/vms/cli'
import {
  entriesAt,
  type Remark,
  type Outline,
  partsAt,
  remarksOn,
} from '../../../core/model/outline.ts'
import type { Workload } from '../../../core/read/select-model.ts'
import { outlineYaml } from '../../../read/outline-yaml.ts'

const PODS = ['spec', 'spec.template.spec', 'spec.jobTemplate.spec.template.spec']

export async function readKubernetes(
  text: string,
  file: string,
): Promise<{ readonly workloads: readonly Workload[]; readonly findings: readonly Remark[] }> {
  const findings: Remark[] = []
  const workloads = partsAt(await outlineYaml(text, file), '')
    .flatMap((one) => (textAt(one, 'kind')?.endsWith('List') ? partsAt(one, 'items.*') : [one]))
    .flatMap((object) => workloadsIn(object, findings))
  if (workloads.length === 0)
    throw new UsageError(`${file}: is for Kubernetes, and has nothing that runs a container`)
  return { workloads, findings }
}

function workloadsIn(object: Outline, findings: Remark[]): Workload[] {
  const warn = (entries: Outline, message: string): void => {
    for (const entry of entries) remarksOn(entry, findings).warn(message)
  }
  const kind = textAt(object, 'kind')
  const pod = partsAt(object, ...PODS).find((one) => entriesAt(one, 'containers').length > 0)
  if (!pod) {
    warn(entriesAt(object, 'kind'), `a ${kind} runs no container, so it is ignored`)
    return []
  }
  const replicas = Number(textAt(object, 'spec.replicas')) || 1
  const spread = 'replicas on several machines need Kubernetes: a project runs on one machine'
  if (replicas > 1) warn(entriesAt(object, 'spec.replicas'), spread)
  if (kind === 'DaemonSet') warn(entriesAt(object, 'kind'), spread)
  warn(entriesAt(pod, 'volumes.*.hostPath'), 'a directory of one machine cannot move to another')
  const stores = entriesAt(
    pod,
    ...['persistentVolumeClaim', 'hostPath', 'nfs'].map((key) => `volumes.*.${key}`),
  )
  return partsAt(pod, 'containers.*').map((container) => {
    const mebibytes = (key: string): number =>
      bytesOfQuantity(textAt(container, `resources.${key}.memory`)) / 2 ** 20 || 0
    const cpus =
      textAt(container, 'resources.limits.cpu') ?? textAt(container, 'resources.requests.cpu')
    return {
      name: textAt(container, 'name') ?? 'a container',
      image: textAt(container, 'image') ?? '',
      // Kubernetes also persists nothing of a pod outside such volumes.
      data: kind === 'StatefulSet' || stores.length > 0 ? 'kept' : 'none',
      replicas,
      memoryMebibytes: mebibytes('limits'),
      reservedMebibytes: mebibytes('requests'),
      cpus: Number(cpus?.replace(/m$/, 'e-3')) || 0,
    }
  })
}

function textAt(outline: Outline, path: string): string | undefined {
  return entriesAt(outline, path)[0]?.value
}
