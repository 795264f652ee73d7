/** Decides which pods leave a drained machine, as `kubectl drain --ignore-daemonsets` does. */
import type { BoundPod } from './fence.ts'

const MIRROR = 'kubernetes.io/config.mirror'

/** Returns the API path of the pods that are bound to a Node. */
export function podsOn(name: string): string {
  return `/api/v1/pods?fieldSelector=${encodeURIComponent(`spec.nodeName=${name}`)}`
}

/** Returns the kind of the controller that would replace the pod, if it has one. */
export function controllerOf({ metadata }: BoundPod): string | undefined {
  return metadata.ownerReferences?.find(({ controller }) => controller)?.kind
}

/** True unless the pod has ended, or belongs to its machine. */
export function isToEvict(pod: BoundPod): boolean {
  const { metadata, status } = pod
  if (status?.phase === 'Succeeded' || status?.phase === 'Failed') return false
  return metadata.annotations?.[MIRROR] === undefined && controllerOf(pod) !== 'DaemonSet'
}
