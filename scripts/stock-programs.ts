/**
 * Kubernetes, etcd and CoreDNS as their makers build them, for tests and benchmarks. As a program
 * it installs them from conda-forge into the checkout. Exit code 3: they cannot be had.
 */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { EXIT_MACHINE_LACKS, root } from './system.ts'

/** By a program of each. From 1.35 on, the kubelet refuses cgroup v1 by default. */
const PACKAGES = {
  'kube-apiserver': 'kubernetes-server=1.34.3',
  kubelet: 'kubernetes-node=1.34.3',
  kubectl: 'kubernetes-client=1.34.3',
  etcd: 'etcd=3.4.16',
  coredns: 'coredns=1.8.4',
}

const prefix = join(root, 'node_modules/.cache/stock-programs')

/** The folder of the programs. */
export const STOCK_PROGRAMS: string = join(prefix, 'bin')

/** For the name of a test that needs them; empty: they are there. */
export const NO_STOCK_PROGRAMS: string = Object.keys(PACKAGES).every((name) =>
  existsSync(join(STOCK_PROGRAMS, name)),
)
  ? ''
  : ' (not tried: npm run stock-programs installs Kubernetes and etcd, with micromamba)'

if (process.argv[1] === import.meta.filename && NO_STOCK_PROGRAMS !== '') {
  const from = ['--override-channels', '--channel', 'conda-forge']
  const args = ['create', '--yes', '--quiet', '--prefix', prefix, ...from]
  const made = spawnSync('micromamba', [...args, ...Object.values(PACKAGES)], { stdio: [0, 2, 2] })
  if (made.status !== 0) {
    const why = made.error ? 'micromamba is missing' : 'micromamba failed'
    console.error(`Kubernetes and etcd were not installed: ${why}`)
    process.exitCode = EXIT_MACHINE_LACKS
  }
}
