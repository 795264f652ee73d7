import { describe, expect, it } from 'vitest'
import {
  devLines,
  setupLines,
  type SetupView,
  upLines,
  type UpView,
} from '../../src/core/up-lines.ts'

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
      '  myc code create  # get the command that adds a machine',
      '  myc status       # show the status',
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

describe('the closing lines of a first start', () => {
  const view: SetupView = {
    ...{ networkName: 'garden', isReady: true, message: 'no leader', dataFolder: '/my data' },
    ...{ origin: 'created', isService: true, facts: [], advice: [] },
    members: [member('connected', true)],
  }
  const advice = [{ line: 'It needs a vote.', steps: [['mycelium witness', 'add one']] }] as const

  it('give the code, and say how to undo a network that was created by mistake', () => {
    expect(setupLines({ ...view, facts: ['DHCP is on.'], code: 'AB-CD' }, (text) => text)).toEqual([
      'garden is up: 1 machine. Nothing survives its failure yet.',
      'The node runs as the service mycelium, and starts at boot.',
      'DHCP is on.',
      'If this machine was meant to join another network, run as root: ' +
        "systemctl disable --now mycelium && mv '/my data' '/my data.old'",
      'next:',
      '  mycelium join AB-CD  # run this on the next machine, within an hour',
    ])
  })

  it('count the machines after a join, and pass on the advice of components', () => {
    const members = [...view.members, member('connected'), member('away')]
    const joined = { ...view, origin: 'joined', isService: false, members, advice } as const
    expect(setupLines(joined, typed)).toEqual([
      'joined garden: 3 machines, 1 unreachable.',
      'The node runs until Ctrl-C. To start it again: myc up',
      'It needs a vote.',
      'in another terminal:',
      '  myc witness  # add one',
    ])
  })

  it.each([
    ['away', [expect.stringMatching(/: myc revoke pi && myc node set pi-2 --name pi$/)]],
    ['connected', []],
  ])('name the machine, and offer to replace a namesake that is %s', (state, offer) => {
    const members = [
      { ...member('connected', true), name: 'pi-2' },
      { ...member(state), name: 'pi' },
    ]
    const everywhere = (text: string): string => text.replaceAll('mycelium ', 'myc ')
    const lines = setupLines({ ...view, origin: 'joined', members }, everywhere)
    expect(lines.slice(2, -2)).toEqual(['This machine is named pi-2.', ...offer])
  })

  it('give no advice while the node is not ready', () => {
    const lines = setupLines({ ...view, isReady: false, advice }, typed)
    expect([lines[0], lines.at(-1)]).toEqual([
      'garden is not ready yet: no leader',
      '  myc status  # show the status',
    ])
  })
})
