import { expect, test } from 'vitest'
import { answerTime, takeTimeRequests } from '../../../src/core/network/host-time.ts'

/** Builds a length-prefixed frame of the given EtherType. */
function frame(type: number, bytes: number, content = ''): Buffer {
  const frame = Buffer.alloc(4 + bytes)
  frame.writeUInt32BE(bytes)
  frame.writeUInt16BE(type, 16)
  frame.write(content, 18)
  return frame
}

const question = frame(0x88b5, 60, 'time')

test("extracts time requests from a guest's frames, and leaves all other frames", () => {
  const others = [
    ...[frame(0x0800, 1_514, 'time'), frame(0x88b5, 60, 'else'), frame(0x88b5, 25, 'time')],
    frame(0x0806, 42),
  ]
  const [first = question, ...rest] = others
  const sent = Buffer.concat([question, first, question, question, ...rest])
  const sorted = takeTimeRequests(sent)
  expect(Buffer.concat(sorted.others)).toEqual(Buffer.concat(others))
  expect(sorted.question).toEqual(new Uint8Array(question))
  expect(takeTimeRequests(first)).toEqual({ others: [first] })
})

test("responds with the time in nanoseconds, even if the request's buffer is reused", () => {
  const sent = Buffer.from(question)
  const { question: kept = sent } = takeTimeRequests(sent)
  sent.fill(0)
  const answers = [1_798_012_702_221, 1_798_012_702_321].map((ms) => answerTime(kept, ms))
  expect(answers.map((answer) => Buffer.from(answer).readBigUInt64BE(22))).toEqual([
    1_798_012_702_221_000_000n,
    1_798_012_702_321_000_000n,
  ])
  expect(answers[0]?.subarray(0, 22)).toEqual(new Uint8Array(question.subarray(0, 22)))
})
