import { describe, expect, it } from 'vitest'
import { devLines, upLines, type UpView } from '../../src/core/up-lines.ts'

const typed = (text: string): string => text.replace('mycelium', 'myc')
const member = (state: string, isSelf = false) => ({ isSelf, isAuthority: true, state })

describe('the startup message of a node', () => {
  const linesOf = (...members: UpView['members']): readonly string[] => {
    return upLines({ networkName: 'garden', isReady: true, message: '', members }, typed)
  }

  it('says that the node is alone, and how to add another', () => {
    expect(linesOf(member('connected', true))).toEqual([
      'garden is up, on this machine only: it cannot tolerate a failure yet.',
      'in another terminal:',
      '  myc token create > token     # to add a machine, copy this file to it',
      '  myc join --token-file token  # run this on the new machine',
      '  myc status                   # show the status',
    ])
  })

  it('counts the connected nodes', () => {
    const others = [member('connected'), member('away'), member('degraded')]
    expect(linesOf(member('connected', true), ...others)[0]).toBe(
      'garden is up: 2 of 3 other nodes connected.',
    )
    expect(linesOf(member('connected', true), member('away'))[0]).toBe(
      'garden is up: 0 of 1 other node connected.',
    )
  })

  it('says why the node is not ready yet', () => {
    const view = { networkName: 'garden', isReady: false, message: 'no leader', members: [] }
    expect(upLines(view, typed)[0]).toBe('garden is not ready yet: no leader')
  })
})

describe('the startup message of a dev network', () => {
  const parts = [
    { steps: [['mycelium vm create cache --image redis', 'a Redis server in a VM']] },
    { steps: [['mycelium kv put greeting hello', 'a key of the shared state']] },
  ] as const

  it('says how to stop it, and suggests commands', () => {
    expect(devLines({ parts }, typed)).toEqual([
      'a dev network is up, on this machine only. Ctrl-C stops it and deletes its data.',
      'in another terminal:',
      '  myc vm create cache --image redis  # a Redis server in a VM',
      '  myc kv put greeting hello          # a key of the shared state',
      '  myc status                         # show the status',
    ])
  })

  it('says what this machine lacks', () => {
    const lines = devLines({ keptIn: '/d', parts: [{ lack: 'there is no way' }] }, typed)
    expect(lines.slice(0, 2)).toEqual([
      'a dev network is up, on this machine only. Ctrl-C stops it and keeps /d.',
      'there is no way',
    ])
  })

  it('omits the comments when the commands are long', () => {
    const named = (text: string): string => text.replace('mycelium', `mycelium ${'x'.repeat(60)}`)
    expect(devLines({ parts }, named).join()).not.toContain('#')
  })
})
