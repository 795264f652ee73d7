/** What the history says about the changes of a project. It quotes nothing of a Compose file. */
import type { NewEvent } from '@mycelium/component'
import { utcText } from '../../core/updates/outcomes.ts'
import { shortCommit } from '../../core/git/address.ts'
import type { JournalEntry } from '../store.ts'

export type Ending = Pick<NewEvent, 'type' | 'message' | 'isTrouble'>

/** How a change has ended, if not as it was meant to. */
export type Failure = 'failed' | 'degraded' | 'dropped' | 'undone' | 'replaced'

const FAILURES: Readonly<Record<Failure, string>> = {
  failed: 'failed',
  degraded: 'ended with a failed service',
  dropped: 'was interrupted before it changed services or data',
  undone: 'was interrupted and could not be finished, so it is undone, keeping the data',
  replaced: 'was interrupted, and another change has taken its place',
}
const RESUMED = ' The network finished that after an interruption.'

function nounOf({ kind, isRestored }: JournalEntry): string {
  if (kind === 'deploy' || kind === 'update') return kind
  return isRestored ? 'restore' : 'rollback'
}

const fromOf = ({ commit }: JournalEntry): string =>
  commit === undefined ? '' : ` from commit ${shortCommit(commit)}`

export function failureEvent(name: string, change: JournalEntry, failure: Failure): Ending {
  const noun = nounOf(change)
  const what =
    change.kind === 'publish' ? 'could not publish its ports and names' : FAILURES[failure]
  const type = `project.${noun}-${failure === 'undone' ? failure : 'failed'}`
  return { type, isTrouble: true, message: `The ${noun} of ${name}${fromOf(change)} ${what}.` }
}

/** Returns undefined for the publishing after a rollback or a revert, which has had its event. */
export function successEvent(name: string, change: JournalEntry): Ending | undefined {
  const { kind, to, isToNewer, isRestored, isText } = change
  const said = (type: string, what: string): Ending => ({
    type,
    message: `The project ${name} ${what}.`,
  })
  switch (kind) {
    case 'deploy':
      return said(
        isText ? 'project.deploy-text' : 'project.deploy',
        `was deployed${fromOf(change)}`,
      )
    case 'update':
      return said('project.update', 'was updated')
    case 'revert': {
      const version = isToNewer ? 'newer' : 'previous'
      return said(
        'snapshot.rollback',
        `was rolled back to its ${version} version, keeping its data`,
      )
    }
    case 'rollback': {
      const loss = `All that was written since ${utcText(to?.time ?? 0)} was dropped`
      return said('snapshot.rollback', `was rolled back to ${to?.name}, with its data. ${loss}`)
    }
    case 'publish':
      return isRestored ? said('project.restore', 'was restored and is published') : undefined
  }
}

export function asResumed(ending: Ending): Ending {
  return { ...ending, message: ending.message + RESUMED }
}
