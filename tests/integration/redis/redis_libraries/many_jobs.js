// node many_jobs.js COUNT PARTS URL...: adds and works COUNT jobs of BullMQ, through all URLs.
// Prints the number of finished jobs now and then, and at the end a summary in JSON.
// It adds one part of the jobs at once, and a further part for each line of its input.
'use strict';

const readline = require('node:readline');
const { Queue, Worker } = require('bullmq');
const Redis = require('ioredis');

const count = Number(process.argv[2]);
const parts = Number(process.argv[3]);
const urls = process.argv.slice(4);
const runs = new Uint32Array(count);
const errors = {}; // The first one, by URL.
let worked = 0;

const noteFor = (url) => (why) => { errors[url] ??= String(why.message); };
const at = (url) => ({
  connection: new Redis(url, { maxRetriesPerRequest: null }).on('error', () => {}),
});
const pause = (ms) => new Promise((go) => setTimeout(go, ms));

// Each job has its number as its id, because ioredis repeats a command whose connection broke.
async function add(queue, begin, end, attempts = 3) {
  const jobs = Array.from({ length: end - begin }, (_, i) => (
    { name: 'count', data: { n: begin + i }, opts: { jobId: `n${begin + i}` } }));
  try {
    await queue.addBulk(jobs);
  } catch (why) {
    // ioredis does not repeat a pipeline of which it has got some replies.
    if (why.name !== 'AbortError' || attempts === 1) {
      throw why;
    }
    queue.emit('error', why);
    await add(queue, begin, end, attempts - 1);
  }
}

async function main() {
  const queues = urls.map((url) => new Queue('many', at(url)).on('error', noteFor(url)));
  // A job whose worker has lost the reply that handed it over comes back as stalled.
  const options = { concurrency: 32, lockDuration: 10000, stalledInterval: 2000, maxStalledCount: 10 };
  for (const url of urls) {
    new Worker('many', async (job) => {
      if (runs[job.data.n]++ === 0 && ++worked % Math.ceil(count / 200) === 0) {
        console.log(worked);
      }
    }, { ...at(url), ...options }).on('error', noteFor(url));
  }
  const lines = readline.createInterface({ input: process.stdin })[Symbol.asyncIterator]();
  for (let part = 0, next = 0; part < parts; part++) {
    for (const end = Math.floor(count * (part + 1) / parts); next < end;) {
      const begin = next;
      next = Math.min(end, next + 100);
      await add(queues[Math.floor(begin / 100) % queues.length], begin, next);
    }
    if (part + 1 < parts) {
      await lines.next();
    }
  }
  let counts;
  do {
    await pause(200);
    counts = await queues[0].getJobCounts('completed', 'failed', 'active', 'waiting');
  } while (counts.active + counts.waiting > 0);
  console.log(JSON.stringify({
    ...counts,
    lost: runs.filter((x) => x === 0).length,
    repeated: runs.filter((x) => x > 1).length,
    errors,
  }));
}

main().then(() => process.exit(0), (why) => {
  console.error(why);
  process.exit(1);
});
