/** Answers to requests that came in one message must fit into one. */
import type { KeyValue } from '@mycelium/interface'
import { GROUP_BYTES_MAX, MEMBER_NAME_BYTES_MAX } from '../constants.ts'
import { keyBytesOf } from './key-order.ts'
import type { PrimaryAnswer } from './model.ts'

/** Kind, numbers and lengths of an answer, or of one of its members. */
const ANSWER_HEAD_BYTES = 64
/** Lengths and revisions of an item or a batch. */
const ITEM_HEAD_BYTES = 32
/** A unit of UTF-16 in UTF-8, at most. */
const UNIT_BYTES = 3

/**
 * The same answers; but what would make them longer than `bytesMax` is said to be `busy` instead,
 * so that it is asked for again, with less beside it. Only what was read can be long: what was
 * executed keeps its answer.
 */
export function fitAnswers(
  answers: readonly PrimaryAnswer[],
  bytesMax: number,
): readonly PrimaryAnswer[] {
  let left = bytesMax - answers.reduce((sum, answer) => sum + fixedBytesOf(answer), 0)
  let isFirst = true
  return answers.map((answer) => {
    const bytes = dataBytesOf(answer)
    // One fits by its own bounds, or never.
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

/** Of what can be long. Never less than it takes on its way. */
function dataBytesOf(answer: PrimaryAnswer): number {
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
