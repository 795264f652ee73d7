/** Checks that a drill leaves nothing behind when it is interrupted. */
import { describe, expect, it } from 'vitest'
import { endCommand, NOTHING_LEFT, type Seen, waysOf } from '../support/ended-command.ts'
import { commandLineOf } from '../../packages/node/test/process-family.ts'

const NODES = 3
const ARGS = ['run', '--silent', 'mycelium', '--', 'drill', 'network', '--nodes', `${NODES}`]

/** Returns whether the first node has created the network and the others have joined. */
const hasFormed = ({ family, output }: Seen): boolean =>
  output.includes('joined by token') &&
  family.filter((member) => commandLineOf(member).includes('up')).length >= NODES

describe('npm run mycelium -- drill network leaves nothing behind after', () => {
  it.each(waysOf('drill'))('%s', async (_, way) => {
    expect(await endCommand(way, ARGS, hasFormed)).toEqual(NOTHING_LEFT)
  })

  it('SIGKILL to the drill, except its directory, which the next drill removes', async () => {
    let drill: number | undefined
    const isUnderWay = (seen: Seen): boolean => {
      drill = seen.family.find((member) => {
        const [, file = '', command] = commandLineOf(member)
        return file.endsWith('bin.js') && command === 'drill'
      })?.pid
      return drill !== undefined && hasFormed(seen)
    }
    const end = (): void => {
      if (drill !== undefined) process.kill(drill, 'SIGKILL')
    }
    const { files, ...left } = await endCommand({ isInTerminal: false, end }, ARGS, isUnderWay)
    expect({ ...left, files: [] }).toEqual(NOTHING_LEFT)
    expect(files).toEqual([expect.stringMatching(/^mycelium-demo-/)])
  })
})
