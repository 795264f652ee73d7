import { randomBytes, randomInt, randomUUID } from 'node:crypto'
import type { WantedPassword } from '../../core/model/project-source.ts'

const LETTERS = 'abcdefghijklmnopqrstuvwxyz'
const ALPHABETS = {
  letters: LETTERS,
  hex: '0123456789abcdef',
  alphanumeric: `${LETTERS}${LETTERS.toUpperCase()}0123456789`,
}

export function makePassword({ form, length }: WantedPassword): string {
  if (form === 'uuid') return randomUUID()
  if (form === 'base64') return randomBytes(length).toString('base64')
  const alphabet = ALPHABETS[form]
  return Array.from({ length }, () => alphabet.charAt(randomInt(alphabet.length))).join('')
}
