/** Makes the responses to one batch of requests fit into one message. */
import type { KeyValue } from '@mycelium/interface'
import { GROUP_BYTES_MAX, MEMBER_NAME_BYTES_MAX } from '../../constants.ts'
import { keyBytesOf } from '../collections/key-order.ts'
import type { PrimaryAnswer } from './model.ts'

/** The encoding overhead of a response, or of one member in a view. */
const ANSWER_HEAD_BYTES = 64
/** The encoding overhead of an item or a batch. */
const ITEM_HEAD_BYTES = 32
/** The maximum UTF-8 size of one UTF-16 unit. */
const UNIT_BYTES = 3

/**
 * Replaces the responses that would exceed `bytesMax` with `busy`, so that the client retries them
 * in a smaller batch. Only reads can be large, so an executed operation keeps its response.
 */
export function fitResponses(
  answers: readonly PrimaryAnswer[],
  bytesMax: number,
): readonly PrimaryAnswer[] {
  let left = bytesMax - answers.reduce((sum, answer) => sum + fixedBytesOf(answer), 0)
  let isFirst = true
  return answers.map((answer) => {
    const bytes = dataBytesOf(answer)
    // The first large response is always kept: it fits by its own limits, or never will.
    if (bytes > left && !isFirst) return { type: 'failed', why: { code: 'busy' } }
    left -= bytes
    if (bytes > 0) isFirst = false
    return answer
  })
}

function fixedBytesOf(answer: PrimaryAnswer): number {
  const isExplained = answer.type === 'failed' && 'reason' in answer.why
  return ANSWER_HEAD_BYTES + (isExplained ? UNIT_BYTES * answer.why.reason.length : 0)
}

/** Returns an upper estimate of the size of a response's variable part. */
export function dataBytesOf(answer: PrimaryAnswer): number {
  switch (answer.type) {
    case 'range':
      return answer.items.reduce((sum, item) => sum + itemBytesOf(item), 0)
    case 'changes':
      return answer.batches.reduce((sum, { changes }) => {
        const bytes = changes.map(({ key, current }) =>
          current === undefined ? ITEM_HEAD_BYTES + keyBytesOf(key) : itemBytesOf(current),
        )
        return bytes.reduce((inner, one) => inner + one, sum + ITEM_HEAD_BYTES)
      }, 0)
    case 'members':
      return answer.view.members.reduce(
        (sum, { raftId, node }) => {
          return sum + ANSWER_HEAD_BYTES + UNIT_BYTES * (raftId.length + node.length)
        },
        UNIT_BYTES * MEMBER_NAME_BYTES_MAX + UNIT_BYTES * GROUP_BYTES_MAX,
      )
    case 'session':
    case 'result':
    case 'alive':
    case 'attached':
    case 'done':
    case 'space-lease':
    case 'failed':
      return 0
  }
}

function itemBytesOf({ key, value }: KeyValue): number {
  return ITEM_HEAD_BYTES + keyBytesOf(key) + value.length
}
