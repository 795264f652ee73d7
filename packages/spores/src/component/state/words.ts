/** The exit codes, advice and terminal text for the errors and events of the shared state. */
import {
  codeOf,
  EXIT_CONFLICT,
  EXIT_NOT_READY,
  EXIT_USAGE,
  NEEDS_FULL_NODE,
  type RemedyOf,
  type Words,
} from '@mycelium/component'

export const FREE_STATE = 'delete keys that you no longer need, with mycelium kv del KEY'

export const remedyOfState: RemedyOf = (error) => {
  switch (codeOf(error)) {
    case 'ERR_RAFT_LOG_CORRUPT':
    case 'ERR_RAFT_LOG_INCOMPLETE':
      return (
        'start the other replicas, and this node gets the state from them; if they are not ' +
        'a majority, stop one of them and run kv restore --from-disk there, or stop this node ' +
        'and run mycelium kv restore FILE'
      )
    case 'ERR_KV_DENIED':
    case 'ERR_SPORES_REFUSED':
      // The leader sends its reason as text, and these codes have other causes too.
      return error.message.includes('only authorities') ? NEEDS_FULL_NODE : undefined
    case 'ERR_SPORES_NOT_KEEPER':
      return 'run this on a voter or learner; mycelium node type NODE full makes a node one'
    case 'ERR_KV_FULL':
      return FREE_STATE
    case 'ERR_LEASE_UNAVAILABLE':
      return 'repeat this when mycelium status shows a leader; after kv restore, wait a minute'
    case 'ERR_RAFT_LOG_FOREIGN':
      return 'move it out of its directory'
    case 'ERR_RAFT_LOG_VERSION':
      return 'run the version of this program that has written it'
    default:
      return undefined
  }
}

export const STATE_WORDS: Words = {
  exitCodes: {
    ERR_KV_UNAVAILABLE: EXIT_NOT_READY,
    ERR_KV_OUTCOME_UNKNOWN: EXIT_NOT_READY,
    ERR_KV_COMPACTED: EXIT_CONFLICT,
    ERR_KV_TOO_LARGE: EXIT_USAGE,
    ERR_KV_FUTURE_REVISION: EXIT_USAGE,
    ERR_SPORES_BACKUP_DAMAGED: EXIT_USAGE,
    ERR_SPORES_NOT_KEEPER: EXIT_NOT_READY,
    ERR_SPORES_REFUSED: EXIT_CONFLICT,
    ERR_LEASE_UNAVAILABLE: EXIT_NOT_READY,
    ERR_LEASE_HELD: EXIT_CONFLICT,
    ERR_LEASE_CHANGED: EXIT_CONFLICT,
    ERR_LEASE_FOLDER_LOCKED: EXIT_CONFLICT,
  },
  remedyOf: remedyOfState,
  untold: [
    'started the replica of the shared state',
    'leads the shared state',
    'no longer leads the shared state',
    'raft member changed',
    'raft snapshot restored',
    'changing the Raft members',
    'member alive',
  ],
  sentences: {
    'member away': ({ node }) => `${node} is unreachable`,
    'member offline': ({ node }) => `${node} is offline`,
    'the witness works': () => 'the witness works',
    'the witness is failing': ({ why, error }) => `the witness is failing: ${error ?? why}`,
    'the witness is not shared': () => 'each machine has its own copy of the witness',
    'both machines have held the witness vote': () =>
      'both machines have held the vote of the witness, so their states may differ',
    'the witness vote changed': ({ number, holder = '' }) => {
      // The holder is a Raft id, which starts with the node's id.
      if (holder !== 'nobody') return `${holder.split('/')[0]} has taken the vote of the witness`
      return number === '1' ? undefined : 'the vote of the witness is free again'
    },
    'the log of the state is damaged': ({ error }) =>
      `${error}. This node waits for the state from others`,
    'the log of the state was moved aside': ({ why, aside }) =>
      `this node fetches the shared state again. Its old log is in ${aside}: ${why}`,
  },
}
