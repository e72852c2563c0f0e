// The page: events change `state`, and `draw` shows it. Texts reach the page only as textContent.
import {Refusal, ask, attempt, listeners, pause} from "./api.js";

const $ = (id) => document.getElementById(id);
const money = new Intl.NumberFormat("en", {style: "currency", currency: "EUR"});

const state = {
  sale: null,
  isLive: true,
  clockAhead: 0, // The shop's, compared with that of this device.
  user: "",
  isAdmitted: false,
  place: null, // In the waiting room.
  orders: new Map(),
  busy: new Set(), // Items that are being ordered, and orders that are being paid.
};

const now = () => Date.now() + state.clockAhead;
const sentence = (text) => `${text[0].toUpperCase()}${text.slice(1)}.`;
const twoDigits = (x) => String(Math.floor(x)).padStart(2, "0");
const secondsUntil = (ms) => Math.max(0, Math.ceil((Number(ms) - now()) / 1000));
const minutesOf = (seconds) => `${Math.floor(seconds / 60)}:${twoDigits(seconds % 60)}`;

// -- What survives a reload

const kept = {
  get(name) {
    try {
      return JSON.parse(sessionStorage.getItem(name));
    } catch {
      return null;
    }
  },
  set(name, value) {
    try {
      sessionStorage.setItem(name, JSON.stringify(value));
    } catch {
      // The browser forbids it. Repeats within this page still have the same key.
    }
  },
};

// Orders without an answer, by item. Whatever repeats one uses its key, so it stays one order.
const unanswered = new Map(kept.get("unanswered"));

function setUnanswered(item, order) {
  if (order) unanswered.set(item, order);
  else unanswered.delete(item);
  kept.set("unanswered", [...unanswered]);
}

// -- Drawing

function write(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

let noticeTimer;
function notice(text, ms = 5000) {
  write($("notice"), text ?? "");
  clearTimeout(noticeTimer);
  noticeTimer = setTimeout(() => write($("notice"), ""), ms);
}

/** Keeps the elements of a list, and with them the focus. */
function drawList(list, template, all, drawOne) {
  const former = new Map([...list.children].map((x) => [x.dataset.id, x]));
  all.forEach((x, index) => {
    const element = former.get(x.id) ?? $(template).content.firstElementChild.cloneNode(true);
    former.delete(x.id);
    element.dataset.id = x.id;
    if (list.children[index] !== element) list.insertBefore(element, list.children[index] ?? null);
    drawOne(x, element, (css) => element.querySelector(css));
  });
  former.forEach((x) => x.remove());
}

function phase() {
  const {opens_ms: opens, closes_ms: closes} = state.sale;
  if (now() < Number(opens)) return {name: "early", text: "Opens in", until: opens};
  if (Number(closes) === 0) return {name: "open", text: "Open now, while stocks last"};
  if (now() < Number(closes)) return {name: "open", text: "Open now. Ends in", until: closes};
  return {name: "over", text: "The sale is over"};
}

function drawCountdown() {
  const {text, until} = phase();
  write($("title"), state.sale.title);
  write($("phase"), text);
  $("countdown").hidden = !until;
  const seconds = secondsUntil(until ?? 0);
  write($("hours"), twoDigits(seconds / 3600));
  write($("minutes"), twoDigits(seconds / 60 % 60));
  write($("seconds"), twoDigits(seconds % 60));
}

/** Why an item cannot be ordered now, or nothing. */
function obstacleTo(item) {
  if (state.busy.has(item.id)) return "Ordering…";
  // So a double click orders once.
  if ([...state.orders.values()].some((x) => x.item === item.id && x.state === "HELD"))
    return "Held";
  if (item.left <= 0) return item.held > 0 ? "All held" : "Sold out";
  return {early: "Soon", over: "Ended"}[phase().name];
}

function drawItem(item, element, part) {
  const left = Math.max(item.left, 0);
  if ($(`draw-${item.id}`)) part("use").setAttribute("href", `#draw-${item.id}`);
  write(part(".name"), item.name);
  write(part(".about"), item.about);
  write(part(".price"), money.format(item.cents / 100));
  write(part(".left"), `${left} of ${item.stock} left`);
  part(".free").style.width = `${100 * left / (item.stock || 1)}%`;
  part(".held").style.width = `${100 * item.held / (item.stock || 1)}%`;
  element.classList.toggle("scarce", left <= 5);
  element.classList.toggle("gone", left === 0 && item.held === 0);
  const obstacle = obstacleTo(item);
  const button = part("button");
  write(button, obstacle ?? "Order");
  button.ariaLabel = `${button.textContent}: ${item.name}`;
  button.disabled = Boolean(obstacle);
  button.onclick = () => (state.user ? order(item.id) : leadToLogin());
}

function drawOrder(x, element, part) {
  const isHeld = x.state === "HELD";
  const price = money.format(x.cents / 100);
  const seconds = secondsUntil(x.expires_ms);
  const time = new Date(Number(x.paid_ms)).toLocaleTimeString([], {timeStyle: "short"});
  element.dataset.state = x.state;
  write(part(".name"), x.quantity > 1 ? `${x.quantity} × ${x.item_name}` : x.item_name);
  write(part(".state"), x.state === "PAID" ? "Paid" : "Expired");
  write(part(".detail"), {
    HELD: `Held for ${minutesOf(seconds)}`,
    PAID: `${price}, at ${time}`,
    EXPIRED: "Not paid in time",
  }[x.state]);
  const button = part("button");
  write(button, state.busy.has(x.id) ? "Paying…" : `Pay ${price}`);
  button.hidden = !isHeld;
  button.disabled = state.busy.has(x.id) || seconds === 0;
  button.onclick = () => pay(x.id);
}

function placeText({state: kind, position, wait_seconds: seconds}) {
  if (kind === "early") return "Places are drawn when the sale opens.";
  if (kind !== "waiting") return "Finding your place…";
  const wait = seconds < 90 ? `${Math.max(seconds, 1)} s` : `${Math.round(seconds / 60)} min`;
  return `You are number ${position.toLocaleString("en")} in line. About ${wait} to go.`;
}

function step() {
  if (state.place) return "waiting";
  if (state.user) return "inside";
  return state.isAdmitted ? "login" : "outside";
}

function draw() {
  for (const id of ["outside", "waiting", "login", "inside"]) $(id).hidden = id !== step();
  if (state.place) write($("place"), placeText(state.place));
  $("account").hidden = !state.user;
  write($("user"), state.user);
  const orders = [...state.orders.values()].sort((a, b) => b.placed_ms - a.placed_ms);
  drawList($("orders"), "order", orders, drawOrder);
  $("no-orders").hidden = orders.length > 0;
  write($("live"), state.isLive ? "Live stock" : "Reconnecting…");
  $("live").classList.toggle("stale", !state.isLive);
  if (!state.sale) return;
  const hold = minutesOf(Math.ceil(state.sale.hold_ms / 1000));
  write($("no-orders"), `None yet. What you order is held for ${hold} min, until you pay.`);
  drawCountdown();
  drawList($("items"), "item", state.sale.items, drawItem);
}

// -- Events

function takeVisitor(x) {
  if (x.name !== state.user) state.orders.clear();
  state.user = x.name;
  state.clockAhead = Number(x.now_ms) - Date.now();
  write($("version"), `Version ${x.version}.`);
  draw();
}

/** An answer that was long on its way must not undo a later one. */
function takeOrder(x) {
  const before = state.orders.get(x.id)?.state;
  if (x.buyer !== state.user || (before && before !== "HELD")) return;
  state.orders.set(x.id, x);
  if (before && x.state === "EXPIRED") notice(`${x.item_name}: the hold has expired.`);
}

/** Runs one action for `name` at a time, and tells the visitor if it fails. */
async function act(name, action) {
  if (state.busy.has(name)) return;
  state.busy.add(name);
  draw();
  try {
    await action();
  } catch (why) {
    if (why.code === "logged_out") {
      state.user = "";
      state.orders.clear();
    }
    notice(sentence(why.message));
  }
  state.busy.delete(name);
  draw();
}

const loadOrders = () => act("/orders", async () => {
  const deleted = new Set(state.orders.keys());
  for (const x of (await ask("orders")).orders) {
    deleted.delete(x.id);
    takeOrder(x);
  }
  deleted.forEach((id) => state.orders.delete(id));
});

const enter = () => act("/door", async () => {
  kept.set("entered", true);
  await ask("door");
  state.isAdmitted = true;
});

/** Who has entered before a reload keeps the place, or the pass. */
function enterAgain() {
  if (kept.get("entered") && !state.user) enter();
}

async function leadToLogin() {
  document.querySelector(".panel").scrollIntoView({block: "nearest"});
  if (!state.isAdmitted) await enter();
  $("name").focus();
}

function newKey() {
  const bytes = crypto.getRandomValues(new Uint8Array(12));
  return [...bytes].map((x) => x.toString(16).padStart(2, "0")).join("");
}

const order = (item) => act(item, async () => {
  const before = unanswered.get(item);
  const key = before?.user === state.user ? before.key : newKey();
  setUnanswered(item, {key, user: state.user});
  try {
    const placed = await ask("order", {item, key, quantity: 1});
    setUnanswered(item, null);
    takeOrder(placed);
    if (placed.state === "HELD") notice(`${placed.item_name} is held for you.`);
  } catch (why) {
    if (why instanceof Refusal && why.code !== "logged_out") setUnanswered(item, null);
    throw why;
  }
  draw();
  $("orders-title").focus();
});

const pay = (id) => act(id, async () => {
  takeOrder(await ask("pay", {id}));
  notice("Paid. Thank you!");
  $("orders-title").focus();
});

async function welcome(visitor) {
  takeVisitor(visitor);
  if (!state.user) return;
  for (const [item, x] of unanswered) if (x.user === state.user) order(item);
  await loadOrders();
}

$("enter").onclick = leadToLogin;

$("login").onsubmit = (event) => {
  event.preventDefault();
  const login = {name: $("name").value.trim(), password: $("password").value};
  write($("login-problem"), "");
  act("/login", async () => {
    try {
      await welcome(await ask(event.submitter?.value ?? "login", login));
      $("password").value = "";
      $("orders-title").focus();
    } catch (why) {
      write($("login-problem"), sentence(why.message));
    }
  });
};

$("log-out").onclick = () => act("/logout", async () => {
  takeVisitor(await ask("logout", {}));
  enterAgain();
});

listeners.waiting = (place) => {
  state.place = place;
  draw();
};

listeners.delayed = (text) => notice(text, 60000);

async function watch() {
  for (;; await pause(1000)) {
    if (document.hidden && state.sale) continue;
    const {status, json} = await attempt("sale");
    state.isLive = status === 200 || status === 404;
    if (status === 200) state.sale = json;
    if (status === 404) write($("title"), "There is no sale yet");
    const isDue = (x) => x.state === "HELD" && secondsUntil(x.expires_ms) === 0;
    if ([...state.orders.values()].some(isDue)) loadOrders();
    draw();
  }
}

// Another tab may have ordered, paid or logged out.
const refresh = () => act("/me", async () => welcome(await ask("me")));
document.addEventListener("visibilitychange", () => document.hidden || refresh());

setInterval(draw, 250);
watch();
await refresh();
enterAgain();
