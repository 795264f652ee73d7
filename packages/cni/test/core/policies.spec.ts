/** The cases follow the API reference of NetworkPolicy v1. */
import { spawnSync } from 'node:child_process'
import { formatIpv4, parseIpv4Lenient } from '@mycelium/interface/ipv4'
import { expect, it } from 'vitest'
import type { NetworkPolicy, Pod, PolicyRule } from '../../src/core/cluster.ts'
import { parseRange } from '../../src/core/ipv4.ts'
import { type Allowance, isolate, type Isolation } from '../../src/core/policies.ts'
import { KERNEL_PROBES, renderClosing, renderRules } from '../../src/core/rule-set.ts'
import { NOT_TRIED } from '../site-kit.ts'

type Spec = NonNullable<NetworkPolicy['spec']>

const pod = (path: string, host: number, http: number, more: Partial<Pod> = {}): Pod => {
  const [namespace, name = ''] = path.split('/')
  return {
    metadata: { namespace, name, labels: { app: name, [`is-${name}`]: '' } },
    spec: { containers: [{ ports: [{ name: 'http', containerPort: http }] }] },
    status: { podIP: `10.0.0.${host}` },
    ...more,
  }
}
const pods = [
  pod('shop/db', 1, 80, { status: {} }), // its kubelet has not reported an address yet
  pod('shop/web', 2, 8080),
  pod('lab/web', 4, 80),
  pod('lab/probe', 6, 80),
  pod('unheard/web', 8, 80),
  pod('shop/done', 10, 80, { status: { phase: 'Succeeded', podIP: '10.0.0.10' } }),
  pod('shop/agent', 12, 80, { spec: { hostNetwork: true } }),
]
const namespaces = ['shop', 'lab'].map((name) => ({ metadata: { name, labels: { team: name } } }))
const db = {
  id: 'db',
  address: parseIpv4Lenient('10.0.0.1')!,
  namespace: 'shop',
  name: 'db',
  hostPorts: [],
}

function isolationOf(specs: readonly Spec[], namespace = 'shop', local = db): Isolation {
  const policies = specs.map((spec) => ({ metadata: { namespace, name: 'one' }, spec }))
  return isolate({ policies, pods, namespaces }, [local])[0]!
}

function words(allowances: readonly Allowance[] | undefined): string | undefined {
  const peers = ({ ranges }: Allowance): string[] =>
    ranges.map((ends) => [...new Set(ends.map(formatIpv4))].join('-').replaceAll('10.0.0.', ''))
  return allowances
    ?.map(
      (one) => peers(one).join() + (one.to ? ` ${one.to.protocol} ${one.to.ports.join('-')}` : ''),
    )
    .join('; ')
}

const ALL = '0.0.0.0-255.255.255.255'
const web = { matchLabels: { app: 'web' } }
const lab = { matchLabels: { team: 'lab' } }
const where = (key: string, operator: string, ...values: string[]): PolicyRule => ({
  from: [{ namespaceSelector: {}, podSelector: { matchExpressions: [{ key, operator, values }] } }],
})

const RULES: [string, PolicyRule, string][] = [
  ['an empty rule', {}, ALL],
  ['empty lists', { from: [], ports: [] }, ALL],
  ['pods of the own namespace', { from: [{ podSelector: web }] }, '2'],
  ['all that have an address of their own', { from: [{ podSelector: {} }] }, '1-2'],
  ['a namespace', { from: [{ namespaceSelector: lab }] }, '4,6'],
  ['both in one peer', { from: [{ namespaceSelector: lab, podSelector: web }] }, '4'],
  ['both in two peers', { from: [{ namespaceSelector: lab }, { podSelector: web }] }, '2,4,6'],
  ['peers that nobody is', { from: [{ podSelector: lab }, {}] }, ''],
  ['In', where('app', 'In', 'db', 'probe'), '1,6'],
  ['NotIn', where('app', 'NotIn', 'web'), '1,6'],
  ['NotIn of a missing label', where('tier', 'NotIn', 'web'), '1-2,4,6'],
  ['Exists', where('is-web', 'Exists'), '2,4'],
  ['DoesNotExist', where('is-web', 'DoesNotExist'), '1,6'],
  ['a label that every object seems to have', where('constructor', 'Exists'), ''],
  ['an operator of the future', where('app', 'Like', 'web'), ''],
  [
    'a block',
    { from: [{ ipBlock: { cidr: '10.0.0.0/24', except: ['10.0.0.64/26'] } }] },
    '0-63,128-255',
  ],
  ['a block of IPv6', { from: [{ ipBlock: { cidr: '::/0' } }] }, ''],
  ['a protocol', { ports: [{ protocol: 'SCTP' }] }, `${ALL} sctp 0-65535`],
  [
    'ports',
    { ports: [{ port: 1 }, { protocol: 'UDP', port: 5, endPort: 9 }] },
    `${ALL} tcp 1-1; ${ALL} udp 5-9`,
  ],
  ['a name', { ports: [{ port: 'http' }] }, `${ALL} tcp 80-80`],
  ['names that it lacks', { ports: [{ port: 'ftp' }, { port: 'http', protocol: 'UDP' }] }, ''],
  [
    'ports that cannot be',
    { ports: [{ port: 9, endPort: 5 }, { port: 0.5 }, { protocol: 'X' }] },
    '',
  ],
]

it.each(RULES)('ingress by %s', (_, rule, allowed) => {
  expect(words(isolationOf([{ ingress: [rule] }]).ingress)).toBe(allowed)
})

it('a named egress port is resolved for each destination pod', () => {
  const { egress } = isolationOf([
    { egress: [{ to: [{ namespaceSelector: {}, podSelector: web }], ports: [{ port: 'http' }] }] },
  ])
  expect(words(egress)).toBe('2 tcp 8080-8080; 4 tcp 80-80')
})

it('a pod is isolated in the directions of the policies that select it, which are additive', () => {
  const both = (...given: Parameters<typeof isolationOf>): unknown[] => {
    const { ingress, egress } = isolationOf(...given)
    return [words(ingress), words(egress)]
  }
  expect(both([{}])).toEqual(['', undefined])
  expect(both([{ egress: [{}] }])).toEqual(['', ALL])
  expect(both([{ policyTypes: ['Egress'], ingress: [{}] }])).toEqual([undefined, ''])
  expect(both([{}, { ingress: [{ from: [{ podSelector: web }] }] }])).toEqual(['2', undefined])
  expect(both([{ podSelector: web }])).toEqual([undefined, undefined])
  expect(both([{}], 'lab')).toEqual([undefined, undefined])
  expect(both([{ podSelector: web }], 'shop', { ...db, name: 'new' })).toEqual(['', undefined])
})

it("a new local pod that reuses an address does not inherit the old pod's access", () => {
  const policies = [
    {
      metadata: { namespace: 'shop', name: 'one' },
      spec: { ingress: [{ from: [{ podSelector: web }] }] },
    },
  ]
  const heir = { ...db, id: 'new', name: 'new', address: db.address + 1 }
  expect(isolate({ policies, pods, namespaces }, [db, heir])[0]?.ingress).toEqual([])
})

it.skipIf(NOT_TRIED)(`the kernel accepts all these rules and the probes${NOT_TRIED}`, () => {
  const rules = RULES.map(([, rule]) => rule)
  const isolation = isolationOf([{ ingress: rules, egress: rules }])
  const hostPorts = [{ protocol: 'sctp', hostAddress: 1, hostPort: 2, podPort: 3 }] as const
  const table = renderRules(parseRange('10.0.0.0/8')!, [{ ...db, hostPorts }], [isolation])
  for (const input of [
    table,
    renderClosing([4, 5], []),
    ...KERNEL_PROBES.map(([, probe]) => probe),
  ]) {
    const ran = spawnSync('unshare', ['--net', 'nft', '-f', '-'], { input, encoding: 'utf8' })
    expect([ran.status, ran.stderr]).toEqual([0, ''])
  }
})
