/** The programs from conda-forge that tests and benchmarks run. Debian does not package them. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './system.ts'

/** The packages of each set, keyed by one program of each. */
export const CONDA_PACKAGES = {
  // Kubernetes stays below 1.35, whose kubelet refuses cgroup v1 by default.
  'stock-programs': {
    'kube-apiserver': 'kubernetes-server=1.34.3',
    kubelet: 'kubernetes-node=1.34.3',
    kubectl: 'kubernetes-client=1.34.3',
    etcd: 'etcd=3.4.16',
    coredns: 'coredns=1.8.4',
  },
  'place-servers': {
    minio: 'minio-server=2025.01.20.14.49.07',
    weed: 'seaweedfs=4.18',
    garage: 'garage=2.2.0',
    restic: 'restic=0.18.1',
  },
  'app-programs': { gitea: 'gitea=1.25.5', mongod: 'mongodb=8.0.23' },
} as const

export type CondaSet = keyof typeof CONDA_PACKAGES

/** Returns the directory that holds the programs of a set. */
export function programDirectory(set: CondaSet): string {
  return join(root, 'node_modules/.cache', set, 'bin')
}

/** Returns a suffix for the name of a skipped test. It is empty if the set is installed. */
export function missingPrograms(set: CondaSet): string {
  const missing = Object.keys(CONDA_PACKAGES[set]).filter(
    (name) => !existsSync(join(programDirectory(set), name)),
  )
  if (missing.length === 0) return ''
  return ` (not tried: npm run ${set} installs ${missing.join(', ')}, with micromamba)`
}
