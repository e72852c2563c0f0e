// Runs the script of a chaos report without a browser, and prints what it draws.
//
//   node report_page.js PAGE.html
'use strict';

const page = require('fs').readFileSync(process.argv[2], 'utf8');
const part = pattern => page.match(pattern)[1];
const elements = {
  run: {textContent: part(/<script id="run"[^>]*>([\s\S]*?)<\/script>/)},
  report: {},
  timeline: {clientWidth: 1000},
};
const document = {getElementById: id => elements[id]};
new Function('document', 'addEventListener', part(/<script>([\s\S]*?)<\/script>/))(document, () => {});
console.log(document.title + elements.report.innerHTML + elements.timeline.innerHTML);
