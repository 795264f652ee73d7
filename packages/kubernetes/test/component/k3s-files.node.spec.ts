import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { checkK3sFiles, k3sLeftovers } from '../../src/component/k3s-files.ts'
import * as k3s from '../../src/core/k3s.ts'

const AUTHORITY = `${k3s.K3S_SERVER_FOLDER}/tls/client-ca.key`
const OF_ADMINISTRATOR = [
  '/etc/rancher/k3s/config.yaml',
  `${k3s.K3S_AGENT_FOLDER}/etc/containerd/config.toml.tmpl`,
  `${k3s.K3S_AGENT_FOLDER}/images/own.tar`,
  `${k3s.K3S_SERVER_FOLDER}/manifests/own.yaml`,
]

/** Creates a root directory with these files, each of which contains `garden`. */
function machineWith(...paths: string[]): string {
  const root = fs.mkdtempSync(join(tmpdir(), 'k3s-files-'))
  onTestFinished(() => fs.rmSync(root, { recursive: true }))
  for (const path of paths) {
    fs.mkdirSync(dirname(root + path), { recursive: true })
    fs.writeFileSync(root + path, 'garden')
  }
  return root
}

it("reuses a server's keys only if they belong to the same network", () => {
  const root = machineWith(AUTHORITY, k3s.K3S_CONFIG, k3s.K3S_NETWORK_NOTE)
  checkK3sFiles('garden', root)
  expect(() => checkK3sFiles('office', root)).toThrow('belongs to another cluster')
  const unnoted = machineWith(AUTHORITY, k3s.K3S_CONFIG)
  expect(() => checkK3sFiles('garden', unnoted)).toThrow('belongs to another cluster')
})

it("removes the cluster's keys and containers, and keeps the administrator's files", () => {
  const root = machineWith(
    ...[AUTHORITY, k3s.K3S_CONFIG, k3s.K3S_NETWORK_NOTE, k3s.K3S_KUBECONFIG, ...OF_ADMINISTRATOR],
    ...['client-kubelet.key', 'containerd/meta.db'].map((one) => `${k3s.K3S_AGENT_FOLDER}/${one}`),
  )
  for (const path of k3sLeftovers(root)) {
    expect(path.startsWith(`${root}/`)).toBe(true)
    fs.rmSync(path, { recursive: true, force: true })
  }
  const left = fs.readdirSync(root, { recursive: true, withFileTypes: true })
  const files = left.flatMap((one) => (one.isFile() ? join(one.parentPath, one.name) : []))
  expect(files.sort()).toEqual(OF_ADMINISTRATOR.map((path) => root + path))
  checkK3sFiles('office', root)
})
