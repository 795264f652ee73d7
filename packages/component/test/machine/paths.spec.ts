import { describe, expect, it } from 'vitest'
import { resolvePaths, SOCKET_BYTES_MAX } from '../../src/machine/paths.ts'

describe('paths', () => {
  it('are the system service directories for root', () => {
    expect(resolvePaths({ isRoot: true, environment: {} })).toEqual({
      configFolder: '/etc/mycelium',
      dataFolder: '/var/lib/mycelium',
      socket: '/run/mycelium/mycelium.sock',
    })
  })

  it('are the XDG directories for other users', () => {
    const environment = { HOME: '/home/u', XDG_CONFIG_HOME: '/c', XDG_RUNTIME_DIR: '/run/user/7' }
    expect(resolvePaths({ isRoot: false, environment })).toEqual({
      configFolder: '/c/mycelium',
      dataFolder: '/home/u/.local/state/mycelium',
      socket: '/run/user/7/mycelium/mycelium.sock',
    })
    expect(resolvePaths({ isRoot: false, environment: { HOME: '/home/u' } }).socket).toBe(
      '/home/u/.local/state/mycelium/mycelium.sock',
    )
  })

  it('put the socket in the data directory if one is given', () => {
    for (const given of [
      { dataDir: '/d' },
      { environment: { MYCELIUM_DATA_DIR: '/d' } },
      { environment: { MYCELIUM_DATA_DIR: '"/d"\r' } },
    ]) {
      expect(resolvePaths({ isRoot: true, environment: {}, ...given })).toMatchObject({
        dataFolder: '/d',
        socket: '/d/mycelium.sock',
      })
    }
  })

  it('refuse a socket path that exceeds the system limit', () => {
    const init = { isRoot: true, environment: {} }
    const folderOf = (bytes: number): string => `/${'d'.repeat(bytes - '//mycelium.sock'.length)}`
    const dataDir = folderOf(SOCKET_BYTES_MAX)
    expect(resolvePaths({ ...init, dataDir }).socket).toHaveLength(SOCKET_BYTES_MAX)
    expect(() => resolvePaths({ ...init, dataDir: `${dataDir}d` })).toThrow(
      /has a path of 108 bytes, at most 107 are possible: choose a shorter --data-dir$/,
    )
  })
})

it.each(['/proc', '/proc/x', '/proc/self/x'])('the data directory cannot be %s', (dataDir) => {
  expect(() => resolvePaths({ isRoot: true, environment: {}, dataDir })).toThrow(
    `the data directory ${dataDir} is in /proc: choose another`,
  )
})

it('empty environment variables are treated as unset', () => {
  const environment = { HOME: '/home/pi', XDG_STATE_HOME: '', XDG_RUNTIME_DIR: '' }
  const { socket } = resolvePaths({ isRoot: false, environment })
  expect(socket).toBe('/home/pi/.local/state/mycelium/mycelium.sock')
})
