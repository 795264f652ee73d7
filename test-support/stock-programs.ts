/** The upstream builds of Kubernetes, etcd and CoreDNS that tests and benchmarks run. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './system.ts'

/**
 * The conda-forge packages, keyed by one program of each. Kubernetes stays below 1.35, whose
 * kubelet refuses cgroup v1 by default.
 */
export const STOCK_PACKAGES: Readonly<Record<string, string>> = {
  'kube-apiserver': 'kubernetes-server=1.34.3',
  kubelet: 'kubernetes-node=1.34.3',
  kubectl: 'kubernetes-client=1.34.3',
  etcd: 'etcd=3.4.16',
  coredns: 'coredns=1.8.4',
}

/** The directory that holds the programs. */
export const STOCK_PROGRAMS: string = join(root, 'node_modules/.cache/stock-programs/bin')

/** The skip reason to append to a test's name. It is empty if the programs are installed. */
export const NO_STOCK_PROGRAMS: string = Object.keys(STOCK_PACKAGES).every((name) =>
  existsSync(join(STOCK_PROGRAMS, name)),
)
  ? ''
  : ' (not tried: npm run stock-programs installs Kubernetes and etcd, with micromamba)'
