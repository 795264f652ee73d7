/**
 * The lifecycle of a replica at its owner: connect, catch up, follow, and reconnect after a loss.
 */
import { diskToGreet } from '../accept-loss.ts'
import { equalize, markedOn } from './equalize.ts'
import type { OwnerState, Peer } from './owner-state.ts'
import type { Procedure } from '../procedures.ts'
import { copyOn } from '../record.ts'
import { anyEnded, Session } from './session.ts'

/** The first delay between sessions, in units of `slowMs`. It doubles up to the maximum. */
const PAUSE_FIRST = 1 / 20
/**
 * The maximum delay. It is short for an in-sync replica, because writes may wait for it, and long
 * for others, because each of their attempts may stall writes.
 */
const PAUSE_MAX = { recorded: 1 / 5, other: 6 }
/**
 * The maximum timeout, in units of `slowMs`. No flush takes longer on a working disk. Writes wait
 * less for a joining replica.
 */
const PATIENCE_MAX = { recorded: 64, other: 4 }

/** Maintains a session to a replica for as long as it is in the record. */
export function* maintainReplica(state: OwnerState, peer: Peer): Procedure {
  for (let pause = PAUSE_FIRST; ; pause *= 2) {
    const session = (peer.session = new Session(state, ++state.lastSession, peer.node))
    yield* greet(state, peer, session)
    yield () => state.isRecovered || session.isEnded
    if (!session.isEnded) {
      if (peer.isInLog) replay(state, peer, session)
      else if (session.mayBeAhead) yield* abandon(state, peer, session)
      else yield* join(state, peer, session)
    }
    if (!session.isEnded) yield* follow(state, peer, session)
    const { fault } = session
    if (fault === 'fenced') state.emit({ type: 'ended', fault })
    if (peer.trouble !== 'failed')
      peer.trouble = fault === 'full' || fault === 'failed' ? fault : 'stale'
    if (session.round > 0) pause = PAUSE_FIRST
    pause = Math.min(pause, state.isRecorded(peer) ? PAUSE_MAX.recorded : PAUSE_MAX.other)
    // An attempt that reaches nobody stalls nothing, so retry soon and find a returning node early.
    const delay = session.isUnanswered ? Math.min(pause, PAUSE_MAX.recorded) : pause
    yield* state.pause(delay * state.config.slowMs)
  }
}

function* greet(state: OwnerState, peer: Peer, session: Session): Procedure {
  const diskOf = (): string => copyOn(state.proposed ?? state.record, peer.node)?.disk ?? ''
  const { sizeBytes, config } = state
  // The last replica that can be used must keep its files.
  const abandoned = hasSource(state) ? peer.abandoned : undefined
  const reply = yield* session.ask({
    type: 'hello',
    epoch: config.epoch,
    sizeBytes,
    disk: diskToGreet(state.proposed ?? state.record, peer.node, abandoned),
    isNew: false,
  })
  if (reply.type !== 'welcome' || session.isEnded) return
  const isKnown = reply.disk === diskOf()
  if (isKnown && peer.trouble === 'failed' && reply.boot === peer.boot) return session.end('failed')
  // The node has another disk than recorded. Unless a source can fill it, wait for the old one.
  if (!isKnown && !hasSource(state)) return session.end('broken')
  if (reply.disk !== peer.disk) {
    peer.isInLog = false
    peer.disk = reply.disk
  }
  peer.trouble = undefined
  session.disk = reply.disk
  session.boot = reply.boot
  session.keepsSnapshots = reply.keepsSnapshots
  session.mayBeAhead = reply.mayBeAhead === true
  session.phase = 'greeted'
}

const hasSource = (state: OwnerState): boolean =>
  state.sessions('current').some((one) => one.round > 0 && state.isRecorded(one))

/** A catch-up would overwrite the replica, so the next `hello` has it set aside (ADR 169). */
function* abandon(state: OwnerState, peer: Peer, session: Session): Procedure {
  session.phase = 'ahead'
  yield () => session.isEnded || hasSource(state)
  peer.abandoned = session.disk
  session.end('broken')
}

function replay(state: OwnerState, peer: Peer, session: Session): void {
  if (session.boot !== peer.boot) peer.applied = peer.durable
  peer.boot = session.boot
  for (const [sequence, change] of state.log.after(peer.applied)) session.apply(change, sequence)
  session.phase = 'current'
}

function* join(state: OwnerState, peer: Peer, target: Session): Procedure {
  peer.boot = target.boot
  target.phase = 'joining'
  yield* target.ask({ type: 'grow', sizeBytes: state.sizeBytes })
  const onProgress = (percent: number): void =>
    state.emit({ type: 'copying', node: peer.node, percent })
  while (!target.isEnded) {
    yield () => target.isEnded || state.sessions('current').length > 0
    const sources = state.sessions('current')
    const regions = yield* markedOn([...sources, target])
    const parties = { sources, target, isByMajority: true, onProgress }
    const { lostBytes } = yield* equalize(state, parties, regions)
    if (anyEnded([...sources, target])) continue
    // The target may hold old data for a lost block, and would serve it as current.
    if (lostBytes > 0) return target.end('damaged')
    target.phase = 'current'
    return
  }
}

/**
 * Flushes a replica for each round, one flush at a time. Requests made meanwhile share the next.
 */
function* follow(state: OwnerState, peer: Peer, session: Session): Procedure {
  peer.abandoned = undefined
  for (;;) {
    const [round, sequence, since] = [state.round, state.log.last, state.now]
    yield* session.ask({ type: 'flush' })
    if (session.isEnded) break
    if (state.now - since < state.config.slowMs) peer.patienceMs = state.config.slowMs
    session.round = round
    peer.durable = sequence
    peer.isInLog = true
    yield () => state.round > round || session.isEnded
  }
  peer.lostRound = ++state.round
}

/** Ends the sessions of slow or full replicas that stall anything, if a healthy one remains. */
export function endLaggards(state: OwnerState): void {
  const { slowMs } = state.config
  const isWell = ({ isFull, waitedMs }: Session): boolean => !isFull && waitedMs < slowMs
  for (const peer of state.peers.values()) {
    const { session } = peer
    if (session === undefined || session.isEnded || isWell(session)) continue
    if (!session.isFull && (session.phase === 'greeting' || session.waitedMs < peer.patienceMs))
      continue
    if (!session.isFull && session.phase === 'joining' && state.unadmitted === 0) continue
    const others = state.sessions(state.isRecovered ? 'current' : 'greeted')
    if (!others.some((one) => state.isRecorded(one) && isWell(one))) continue
    // Double the timeout, so a replica that is always slow eventually finishes its work.
    const max = state.isRecorded(peer) ? PATIENCE_MAX.recorded : PATIENCE_MAX.other
    if (!session.isFull) peer.patienceMs = Math.min(2 * peer.patienceMs, max * slowMs)
    session.end(session.isFull ? 'full' : 'broken')
  }
}
