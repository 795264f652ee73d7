import { describe, expect, it } from 'vitest'
import { environmentSources, resolveConfig } from '../../src/config/config.ts'

describe('configuration', () => {
  it('uses the defaults when there is no source', () => {
    const { config, sources } = resolveConfig([])
    expect(config).toMatchObject({ logLevel: 'info', mdns: false, peers: [] })
    expect(new Set(Object.values(sources))).toEqual(new Set(['default']))
  })

  it('takes each key from the last source that sets it, and reports that source', () => {
    const { config, sources } = resolveConfig([
      { name: '/etc/mycelium/config.yaml', values: { logLevel: 'warn', mdns: true } },
      { name: '/etc/mycelium/config.d/1.yaml', values: null },
      ...environmentSources({ MYCELIUM_LOG_LEVEL: 'debug', MYCELIUM_METRICS_PORT: '9100' }),
      { name: '--listen', values: { listen: ['/ip4/127.0.0.1/tcp/0'], announce: undefined } },
    ])
    expect(config).toMatchObject({
      logLevel: 'debug',
      mdns: true,
      metricsPort: 9100,
      listen: ['/ip4/127.0.0.1/tcp/0'],
    })
    expect(sources).toMatchObject({
      logLevel: 'MYCELIUM_LOG_LEVEL',
      mdns: '/etc/mycelium/config.yaml',
      metricsPort: 'MYCELIUM_METRICS_PORT',
      listen: '--listen',
      announce: 'default',
    })
  })

  it('parses lists, booleans and numbers from the environment', () => {
    const sources = environmentSources({
      MYCELIUM_LISTEN: '/ip4/0.0.0.0/tcp/1, /ip6/::/tcp/1',
      MYCELIUM_PEERS: '',
      MYCELIUM_MDNS: 'true',
      MYCELIUM_AUDIT_MEBIBYTES: '7',
    })
    expect(resolveConfig(sources).config).toMatchObject({
      listen: ['/ip4/0.0.0.0/tcp/1', '/ip6/::/tcp/1'],
      peers: [],
      mdns: true,
      auditMebibytes: 7,
    })
  })

  it.each([
    ['MYCELIUM_LOG_LEVEL', '"DEBUG"\r', { logLevel: 'debug' }],
    ['MYCELIUM_GATEWAY', "'10.77.0.1/24'", { gateway: '10.77.0.1/24' }],
    ['MYCELIUM_VMS', 'Off', { vms: false }],
    ['MYCELIUM_VOTERS', ' “3” ', { voters: 3 }],
    ['MYCELIUM_LISTEN', '""', { listen: [] }],
    ['MYCELIUM_PEERS', '"/a, /b;/c /d,"', { peers: ['/a', '/b', '/c', '/d'] }],
    ['MYCELIUM_PEERS', '"/a","/b"', { peers: ['/a', '/b'] }],
    ['MYCELIUM_PEERS', `'["/a", "/b"]'`, { peers: ['/a', '/b'] }],
    ['MYCELIUM_SERVICES', 'a=unix:/my web; b=h:1', { services: ['a=unix:/my web', 'b=h:1'] }],
  ])('accepts %s=%j', (name, text, values) => {
    expect(resolveConfig(environmentSources({ [name]: text })).config).toMatchObject(values)
  })

  it.each([
    [{ lsiten: [] }, /^a\.yaml: lsiten: no such key; there are listen, /],
    [{ metricsPort: 65_536 }, /^a\.yaml: metricsPort: /],
    [{ listen: 7752 }, /^a\.yaml: listen: /],
    [{ logLevel: 'warn', log_level: 'info' }, /: log_level: logLevel is set twice$/],
    ['logLevel=debug', /with a colon and a space/],
    [{ logLevel: 'loud' }, /^a\.yaml: logLevel: /],
    [{ services: ['web=[::1]:80', 'db=h:1', 'web=h:2'] }, /^a\.yaml: services: names web twice$/],
    [['listen'], /^a\.yaml: must be a mapping/],
    ['text', /^a\.yaml: must be a mapping/],
  ])('refuses %j and names source and key', (values, message) => {
    expect(() => resolveConfig([{ name: 'a.yaml', values }])).toThrow(
      expect.objectContaining({
        code: 'ERR_NODE_USAGE',
        message: expect.stringMatching(message) as string,
      }),
    )
  })

  it.each([
    ['MYCELIUM_METRICS_PORT', '-1'],
    ['MYCELIUM_MDNS', 'maybe'],
    ['MYCELIUM_AUDIT_MEBIBYTES', '1e3'],
  ])('refuses %s=%s', (name, text) => {
    expect(() => resolveConfig(environmentSources({ [name]: text }))).toThrow(`${name}: `)
  })
})
