import { expect, it } from 'vitest'
import { K3S_CONFIG, K3S_NETWORK_NOTE, type K3sInit, planK3s } from '../../src/core/k3s.ts'

/** The flags that K3s documents for `k3s agent` and `k3s server`. */
const FLAGS = ['kube-proxy-arg', 'node-ip', 'node-label', 'node-name', 'token-file']
const AGENT_FLAGS = ['disable-apiserver-lb', 'server']
const SERVER_FLAGS = `advertise-address agent-token-file cluster-cidr datastore-cafile
  datastore-certfile datastore-endpoint datastore-keyfile disable disable-cloud-controller
  disable-network-policy egress-selector-mode flannel-backend kube-controller-manager-arg
  secrets-encryption service-cidr tls-san`.split(/\s+/)

function plan(server?: K3sInit['server']) {
  const machine = { node: 'id', name: 'a', index: 7, role: server ? 'server' : 'agent' } as const
  const init = { machine, network: 'garden', k3s: '/k3s', folder: '/own', agentToken: 'for-agents' }
  const { files, programs } = planK3s({ ...init, ...(server && { server }) })
  const config = JSON.parse(files[K3S_CONFIG] ?? '') as Record<string, string>
  const flags = Object.keys(config).map((key) => key.replace(/\+$/, ''))
  return { files, programs, config, flags }
}

it('an agent connects to the local port that forwards to any server, with the agent token', () => {
  const { files, programs, config, flags } = plan()
  expect(flags.sort()).toEqual([...FLAGS, ...AGENT_FLAGS].sort())
  expect(config['disable-apiserver-lb']).toBe(true)
  expect(config).toMatchObject({ server: 'https://127.0.0.1:6443', 'node-ip': '10.42.7.1' })
  expect(files[config['token-file'] ?? '']).toBe('for-agents')
  expect(programs).toEqual([{ name: 'k3s', command: '/k3s', args: ['agent'] }])
})

it('a server uses the datastore instead of joining, encrypts secrets, and disables flannel', () => {
  const datastore = { url: 'https://127.0.0.1:1', caFile: 'ca', certFile: 'cert', keyFile: 'key' }
  const { files, programs, config, flags } = plan({ token: 'for-servers', datastore, hosts: [] })
  const known = [...FLAGS, ...SERVER_FLAGS]
  expect(flags.sort()).toEqual(known.sort())
  expect(config).toMatchObject({
    'datastore-endpoint': datastore.url,
    'secrets-encryption': true,
    'flannel-backend': 'none',
  })
  expect(files[config['token-file'] ?? '']).toBe('for-servers')
  expect(files[config['agent-token-file'] ?? '']).toBe('for-agents')
  expect(files[K3S_CONFIG]).not.toContain('for-')
  expect(programs[0]?.args).toEqual(['server'])
})

it('kube-proxy is configured as with stock binaries, and the network is recorded', () => {
  const { config, files } = plan()
  expect(config['kube-proxy-arg+']).toEqual(['proxy-mode=nftables', 'nodeport-addresses=0.0.0.0/0'])
  expect(files[K3S_NETWORK_NOTE]).toBe('garden')
})
