/** Prepares text and numbers for people. */
import { bytesText, type NodeNames, nodeIdsIn, withNodeNames } from '@mycelium/component/core'

export { bytesText }

/** The escape sequences with which programs colour logs (ECMA-48, section 5.4), and a line's CR. */
const CONTROL_SEQUENCE = /\u001b\[[0-?]*[ -/]*[@-~]|\r(?=\n|$)/g
/** Control characters besides tabs and newlines, and the marks that reorder text. */
const CONTROLS = /(?![\t\n])[\p{Cc}\p{Bidi_Control}]/gu

/** Returns a string of a response as it is shown. An id by itself stays, since it is a key. */
export function displayed(text: string, names: NodeNames): string {
  if (nodeIdsIn(text)[0] === text) return text
  return withNodeNames(text, names)
    .replaceAll(CONTROL_SEQUENCE, '')
    .replaceAll(CONTROLS, (mark) => `\\u${mark.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

/** Makes a sentence of a message. Only common words get a capital, since others may be names. */
export function sentence(text: string): string {
  const common = /^(?:a|an|it|its|no|nothing|survives|the|there|this) /
  return text.replace(common, (word) => word.charAt(0).toUpperCase() + word.slice(1))
}

/** Puts the memory that guests use, if it is known, beside the memory that they reserve. */
export function reservedText(memory: {
  readonly reservedMebibytes: number
  readonly usedMebibytes?: number | undefined
  /** The part of the used memory that an emulator's translated code takes. */
  readonly translatedMebibytes?: number | undefined
}): string {
  const { reservedMebibytes, usedMebibytes, translatedMebibytes: code = 0 } = memory
  const size = (mebibytes: number): string => bytesText(mebibytes * 2 ** 20)
  const plus = code > 0 ? ` plus ${size(code)} of translated code` : ''
  const used = usedMebibytes === undefined ? '' : `${size(usedMebibytes - code)} used${plus}, `
  return `${used}${size(reservedMebibytes)} reserved`
}

export function durationText(ms: number): string {
  if (ms < 1_000) return `${Number(ms.toFixed(ms < 10 ? 1 : 0))} ms`
  if (ms < 120_000) return `${(ms / 1_000).toFixed(1)} s`
  if (ms < 7_200_000) return `${Math.floor(ms / 60_000)} minutes`
  const hours = Math.floor(ms / 3_600_000)
  return hours < 48 ? `${hours} hours` : `${Math.floor(hours / 24)} days`
}

/** Returns a local time, with its date unless that is today. */
export function timeText(unixMs: number): string {
  const date = new Date(unixMs)
  const isToday = date.toDateString() === new Date().toDateString()
  return date.toLocaleString(
    undefined,
    isToday ? { timeStyle: 'medium' } : { dateStyle: 'medium', timeStyle: 'short' },
  )
}
