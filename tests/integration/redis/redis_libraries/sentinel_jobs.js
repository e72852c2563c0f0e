// node sentinel_jobs.js ADDRESS...: adds and works jobs of BullMQ through these sentinels, until
// it is killed. Prints "added N" and "worked N".
'use strict';

const { Queue, Worker } = require('bullmq');
const Redis = require('ioredis');

const sentinels = process.argv.slice(2).map((x) => x.split(':'))
  .map(([host, port]) => ({ host, port: Number(port) }));
const connect = () => new Redis({
  sentinels,
  name: 'mymaster',
  failoverDetector: true,
  sentinelCommandTimeout: 500,
  disconnectTimeout: 100,
  maxRetriesPerRequest: null,
}).on('error', () => {});
const report = (why) => console.error(why.message);

async function main() {
  const queue = new Queue('jobs', { connection: connect() }).on('error', report);
  // A job whose worker has lost the reply that handed it over comes back as stalled.
  const options = { lockDuration: 5000, stalledInterval: 2000, maxStalledCount: 10 };
  new Worker('jobs', async (job) => console.log(`worked ${job.data.n}`),
    { connection: connect(), ...options }).on('error', report);
  for (let n = 0; ; n++) {
    await queue.add('count', { n }).then(() => console.log(`added ${n}`), report);
    await new Promise((go) => setTimeout(go, 50));
  }
}

main();
