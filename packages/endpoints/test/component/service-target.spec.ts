import { describe, expect, it } from 'vitest'
import { formatTarget, parseService, parseTarget } from '../../src/component/service-target.ts'

describe('service addresses', () => {
  it.each([
    ['127.0.0.1:8080', { host: '127.0.0.1', port: 8080 }],
    ['localhost:0', { host: 'localhost', port: 0 }],
    ['[::1]:65535', { host: '::1', port: 65_535 }],
    ['unix:/run/web.sock', { path: '/run/web.sock' }],
  ])('%s', (text, target) => {
    expect(parseTarget(text)).toEqual(target)
    expect(formatTarget(target)).toBe(text)
    expect(parseService(`web=${text}`)).toEqual({ service: 'web', target })
  })

  it.each(['', '8080', ':8080', 'host:', 'host:65536', '::1:80', 'unix:web.sock', 'a b:1'])(
    'rejects the address %j',
    (text) => {
      expect(parseTarget(text)).toBeUndefined()
      expect(parseService(`web=${text}`)).toBeUndefined()
    },
  )

  it.each(['127.0.0.1:80', '=127.0.0.1:80', 'Web=127.0.0.1:80', `${'w'.repeat(64)}=a:80`])(
    'rejects the service %j',
    (text) => {
      expect(parseService(text)).toBeUndefined()
    },
  )

  it('a socket path has at most 107 bytes', () => {
    expect(parseTarget(`unix:/${'a'.repeat(106)}`)).toBeDefined()
    expect(parseTarget(`unix:/${'a'.repeat(107)}`)).toBeUndefined()
  })
})
