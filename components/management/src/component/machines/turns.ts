/** The API with which other components take a machine's turn. */
import type { Loss } from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { Verdict } from '../../core/losses.ts'
import type { Turn } from '../../core/turn.ts'

/** Lets one machine at a time be disturbed. Only full nodes can take or end a turn. */
export interface Turns {
  /** Returns the turn as this node has last seen it. It needs no majority, and may lag. */
  current(): Turn | undefined
  /**
   * Takes the turn, which lasts until {@link end}, also across restarts.
   * @returns true if the turn is this one now, even if it was before
   */
  take(turn: Turn, options: AbortOptions): Promise<boolean>
  /** Ends this turn. Any other turn stays. */
  end(turn: Turn, options: AbortOptions): Promise<void>
  /** Asks all components what is lost if the machine is switched off now. */
  whatIsLost(node: NodeId, options: AbortOptions): Promise<Verdict<Loss>>
}

/** What a component gets with `MACHINES_SERVICE`. */
export interface TurnsOfNode {
  readonly turns: Turns
}

/** Returns the machine that has the turn for a purpose, as this node has last seen it. */
export function turnOf({ turns }: TurnsOfNode, purpose: string): string | undefined {
  const turn = turns.current()
  return turn?.purpose === purpose ? turn.node : undefined
}
