/** A program that has every kind of state and makes every blocking call, and its stored forms. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import type { ProgramInput } from '../../../src/core/program.ts'
import { data, delivered, digest, event, initOf, run, SNAPSHOT, START_MS, written } from './run.ts'

const on = (letter: string, code: string): string =>
  `(if (i32.eq (local.get $command) #${letter.charCodeAt(0)}) (then ${code}))`

/**
 * It reads commands of one letter, already in its start function. After each, it prints its
 * globals, its locals and the results that lie in its memory from 64 to 256.
 */
export const EXERCISER: string = `
  (type $step (func (param i32)))
  (memory 1)
  (table 1 funcref)
  (elem #0 $descend)
  (data "passive")
  (data #32 "file")
  (data #8192 "erased")
  (global $long (mut i64) (i64.const 1))
  (global $single (mut f32) (f32.const 0))
  (global $double (mut f64) (f64.const 0))
  (global $vector (mut v128) (v128.const i32x4 1 2 3 4))
  (func $buffer (param i32 i32) (result i32)
    (i32.store #0 (local.get 0)) (i32.store #4 (local.get 1)) #0)
  (func $descend (param $depth i32) (local $kept i64)
    (local.set $kept (i64.add (global.get $long) (i64.extend_i32_u (local.get $depth))))
    (if (local.get $depth)
      (then (call_indirect (type $step) (i32.sub (local.get $depth) #1) #0))
      (else (drop (call $fd_read #0 (call $buffer #64 #1) #1 #8))))
    (global.set $long (i64.add (i64.mul (global.get $long) (i64.const 31)) (local.get $kept))))
  (func $serve (local $command i32) (local $before v128) (local $nan f32)
    (local.set $before (global.get $vector))
    (local.set $nan (global.get $single))
    (drop (call $fd_read #0 (call $buffer #64 #1) #1 #8))
    (if (i32.eqz (i32.load #8)) (then (call $proc_exit #3)))
    (local.set $command (i32.load8_u #64))
    ${on('d', '(call $descend #10000)')}
    ${on('g', '(i32.store #68 (memory.grow #40)) (i32.store (i32.mul (memory.size) #65000) #9)')}
    ${on('p', '(memory.init 0 #72 #0 #7) (data.drop 0) (i64.store #8192 (i64.const 0))')}
    ${on(
      'r',
      `(drop (call $random_get #80 #20))
      (global.set $vector (i32x4.add (global.get $vector) (v128.load #80)))
      (global.set $single (f32.reinterpret_i32 (i32.or (i32.load8_u #80) #2139095041)))
      (global.set $double (f64.div (f64.load #16384) (f64.load #16392)))`,
    )}
    ${on(
      'f',
      `(drop (call $path_open #4 #0 #32 #4 #1 (i64.const -1) (i64.const 0) #1 #100))
      (drop (call $fd_write (i32.load #100) (call $buffer #64 #9000) #1 #8))
      (drop (call $fd_filestat_get (i32.load #100) #192))`,
    )}
    ${on('u', '(i32.store #68 (call $path_unlink_file #4 #32 #4))')}
    ${on('s', '(i32.store #536 #50000000) (drop (call $poll_oneoff #512 #576 #1 #68))')}
    ${on('w', '(drop (call $fd_write #2 (call $buffer #0 #60000) #1 #68))'.repeat(5))}
    ${on(
      'a',
      `(drop (call $sock_accept #3 #0 #100))
      (drop (call $sock_recv (i32.load #100) (call $buffer #104 #4) #1 #2 #68 #12))
      ${'(drop (call $sock_send (i32.load #100) (call $buffer #0 #60000) #1 #0 #68))'.repeat(5)}
      (drop (call $fd_close (i32.load #100)))`,
    )}
    (drop (call $clock_time_get #0 (i64.const 0) #112))
    (i64.store #120 (global.get $long))
    (f32.store #128 (global.get $single))
    (f32.store #132 (local.get $nan))
    (f64.store #136 (global.get $double))
    (v128.store #144 (global.get $vector))
    (v128.store #160 (local.get $before))
    (i64.store #176 (i64.load #8192))
    (drop (call $fd_write #1 (call $buffer #64 #192) #1 #8)))
  (start $serve)
  (func (export "_start") (loop $again (call $serve) (br $again)))`

/** The inputs before the stored snapshot, which leave the program asleep. */
export const BEFORE: readonly ProgramInput[] = [
  data(0, 'rpfufggs'),
  event('connect', 3),
  data(3, 'ab'),
  data(0, 'ra'),
  delivered(1, 100),
]
/** The inputs after it. They wake the program, and make it wait in each other blocking call. */
export const AFTER: readonly ProgramInput[] = [
  { type: 'time', atMs: START_MS + 51 },
  data(3, 'cd'),
  delivered(3, 99_999),
  data(0, 'wd'),
  delivered(2, 99_999),
  data(0, '.fpa'),
]

/** Checks the module and the snapshot that version 1 of both formats has stored on x86-64. */
export function checkStoredFormats(): void {
  const stored = (name: string): Buffer =>
    readFileSync(new URL(`../vectors/${name}`, import.meta.url))
  const init = initOf(stored('exerciser-1.wasm'), { listens: true })
  const snapshot = stored('exerciser-1.snapshot')
  assert.deepEqual(run(init, [...BEFORE, SNAPSHOT]).snapshots.map(digest), [digest(snapshot)])
  const restored = run({ ...init, snapshot }, [...AFTER, SNAPSHOT])
  assert.deepEqual([written(restored, 1), ...restored.snapshots].map(digest), [
    '671fa3994546e565668d1b92c93433c29f0e2b7c4500afa659aee001ba06a475',
    'f46c1fd6283bcc393b3f3faa6951b4aef44d9a7e13f1b95b22fa2d6394244cb8',
  ])
}
