// The shop of docs/sql/shop.md, written with Sequelize. sql_shop_test.py describes the arguments
// and the output.
"use strict";

const { Sequelize, DataTypes: { INTEGER, STRING }, Op, col, fn } = require("sequelize");

const REFUSED = 1235;
const [port, database, calls] = process.argv.slice(2);
const db = new Sequelize(database, "app", "a", {
  dialect: "mysql", host: "127.0.0.1", port, logging: false,
  define: { timestamps: false, freezeTableName: true },
});

// -- models

const primary = () => ({ type: INTEGER, primaryKey: true });
const User = db.define("users", { name: { type: STRING(40), unique: true } });
const Product = db.define("products", { name: { type: STRING(40), unique: true }, price: INTEGER });
const Stock = db.define("stock", { product_id: primary(), units: INTEGER });
const Reservation = db.define("reservations", { order_id: primary(), state: STRING(12) });
const Wallet = db.define("wallets", { user_id: primary(), balance: INTEGER });
const CartItem = db.define("cart_items", { units: INTEGER },
  { indexes: [{ unique: true, fields: ["user_id", "product_id"] }] });
const Order = db.define("orders", { state: STRING(12), total: INTEGER },
  { indexes: [{ fields: ["state"] }] });
const Item = db.define("order_items", { units: INTEGER }, { indexes: [{ fields: ["order_id"] }] });

// Sequelize's defaults, SET NULL and ON UPDATE CASCADE, would change the key of a row.
const byUser = () => ({ foreignKey: "user_id", onUpdate: "RESTRICT", onDelete: "CASCADE" });
for (const model of [Wallet, CartItem, Order, Item]) model.belongsTo(User, byUser());
for (const model of [CartItem, Item]) model.belongsTo(Product, { foreignKey: "product_id" });
User.hasMany(Order, byUser());
// A sharded database cannot have these two foreign keys.
Order.hasMany(Item, { as: "items", foreignKey: "order_id", constraints: false });
Product.hasOne(Stock, { foreignKey: "product_id", constraints: false });

// -- The order flows. A transaction writes either the rows of one user, or the stock.

let commitsLeft = Infinity;

async function atomic(work) {
  const result = await db.transaction(work);
  if (--commitsLeft === 0) process.kill(process.pid, "SIGKILL");
  return result;
}

async function createOrder(user_id, transaction) {
  await Wallet.findByPk(user_id, { lock: true, transaction });
  const cart = await CartItem.findAll({ where: { user_id }, include: Product, transaction });
  const total = cart.reduce((sum, x) => sum + x.units * x.product.price, 0);
  const order = await Order.create({ user_id, state: "new", total }, { transaction });
  await Item.bulkCreate(
    cart.map(({ product_id, units }) => ({ user_id, order_id: order.id, product_id, units })),
    { transaction });
  await CartItem.destroy({ where: { user_id }, transaction });
  return order;
}

// The reservation keeps the outcome, so a repetition changes nothing.
async function takeStock(order, transaction) {
  const items = await order.getItems({ transaction });
  const wanted = new Map(items.map((x) => [x.product_id, x.units]));
  const stock = await Stock.findAll(
    { where: { product_id: [...wanted.keys()] }, order: ["product_id"], lock: true, transaction });
  const hasAll = stock.every((x) => x.units >= wanted.get(x.product_id));
  const [reservation, isNew] = await Reservation.findOrCreate({
    where: { order_id: order.id }, defaults: { state: hasAll ? "taken" : "short" },
    lock: true, transaction,
  });
  if (isNew && hasAll)
    for (const x of stock) await x.decrement({ units: wanted.get(x.product_id) }, { transaction });
  return reservation.state === "short" ? "sold out" : "placed";
}

async function returnStock(order, transaction) {
  const [changed] = await Reservation.update(
    { state: "returned" }, { where: { order_id: order.id, state: "taken" }, transaction });
  const items = changed ? await order.getItems({ order: ["product_id"], transaction }) : [];
  for (const { product_id, units } of items)
    await Stock.increment({ units }, { where: { product_id }, transaction });
  return "cancelled";
}

async function finish(order) {
  const state = await atomic((t) => (order.state === "new" ? takeStock : returnStock)(order, t));
  await Order.update({ state }, { where: { id: order.id, state: order.state } });
}

async function recover() {
  const where = { state: ["new", "cancelling"] };
  for (const order of await Order.findAll({ where, order: ["user_id"] })) await finish(order);
}

const place = async (user) => finish(await atomic((t) => createOrder(user, t)));

const lockOrder = (id, state, transaction) =>
  Order.findOne({ where: { id, state }, lock: true, rejectOnEmpty: true, transaction });

const credit = ({ user_id }, balance, transaction) =>
  Wallet.increment({ balance }, { where: { user_id }, transaction });

const pay = (id) => atomic(async (transaction) => {
  const order = await lockOrder(id, "placed", transaction);
  await credit(order, -order.total, transaction);
  await order.update({ state: "paid" }, { transaction });
});

const cancel = async (id) => finish(await atomic(async (transaction) => {
  const order = await lockOrder(id, ["placed", "paid"], transaction);
  if (order.state === "paid") await credit(order, order.total, transaction);
  return order.update({ state: "cancelling" }, { transaction });
}));

async function history(user_id) {
  const orders = await Order.findAll({
    where: { user_id }, order: [["id", "DESC"]],
    include: { association: "items", separate: true, include: Product },
  });
  return orders.map((x) => [x.state, x.total, x.items.map((item) => item.product.name).sort()]);
}

// -- What a shop and its back office do, as one writes it for a single server.

const OPERATIONS = {
  "register": async () => {
    await Wallet.create({ user_id: (await User.create({ name: "new" })).id, balance: 0 });
  },
  "log in": () => User.findOne({ where: { name: "user 1" } }),
  "rename a user": async () => (await User.findByPk(2)).update({ name: "renamed" }),
  "add a product": () => atomic(async (transaction) => {
    await Product.create(
      { name: "vase", price: 9, stock: { units: 3 } }, { include: Stock, transaction });
  }),
  "change a price": () => Product.increment("price", { where: { id: 3 } }),
  "list products in stock": async () => (await Product.findAll(
    { include: { model: Stock, where: { units: { [Op.gt]: 0 } } }, order: ["name"] }))
    .map((x) => [x.name, x.stock.units]),
  "add to a cart": async () => (await CartItem.findOrCreate(
    { where: { user_id: 1, product_id: 3 }, defaults: { units: 1 } }))[1],
  "change a cart": async () => (await CartItem.upsert({ user_id: 2, product_id: 1, units: 5 }))[1],
  "remove from a cart": async () => {
    await (await CartItem.findOne({ where: { user_id: 3, product_id: 1 } })).destroy();
  },
  "sum a cart": () => CartItem.sum("units", { where: { user_id: 1 } }),
  "place": () => place(1),
  "pay": () => pay(2),
  "cancel": () => cancel(3),
  "ship": async () => (await Order.findByPk(4)).update({ state: "sent" }),
  "list a user's orders": () => history(1),
  "show an order with its items": async () =>
    (await Order.findByPk(5, { include: "items" })).items.length,
  "show a user with orders": async () => (await User.findByPk(1, { include: Order })).orders.length,
  "delete an order": () => atomic(async (transaction) => [
    await Item.destroy({ where: { order_id: 6 }, transaction }),
    await Order.destroy({ where: { id: 6 }, transaction })]),
  "page through all orders": async () => {
    const { count, rows } = await Order.findAndCountAll(
      { include: User, order: [["total", "DESC"], "id"], offset: 3, limit: 3 });
    return [count, rows.map((x) => x.user.name)];
  },
  "sum by state": () => Order.findAll(
    { attributes: ["state", [fn("sum", col("total")), "sum"]], group: "state", order: ["state"] }),
  "count buyers": () => Order.count({ distinct: true, col: "user_id" }),
  "rank products": () => Item.findAll({
    attributes: ["product_id", [fn("sum", col("units")), "n"]], group: "product_id",
    order: [["n", "DESC"]], limit: 2,
  }),
  "find orders by product": () =>
    Order.count({ include: { association: "items", where: { product_id: 1 } } }),
  "find users without orders": () => User.count({ include: Order, where: { "$orders.id$": null } }),
  "place with stock in one transaction": () =>
    atomic(async (t) => takeStock(await createOrder(7, t), t)),
  "expire the orders of all users": () =>
    Order.update({ state: "expired" }, { where: { state: ["placed", "paid"] } }),
  "delete a user with all rows": () => User.destroy({ where: { id: 8 } }),
};

async function survey(...leftOut) {
  const result = {};
  for (const [name, operation] of Object.entries(OPERATIONS)) {
    if (leftOut.includes(name)) continue;
    result[name] = await operation().then(
      (answer) => ({ answer: answer ?? null }),
      (why) => ({ [why.parent?.errno === REFUSED ? "refused" : "failed"]: `${why} ${why.sql}` }));
  }
  return result;
}

async function main() {
  const functions = {
    place, pay, cancel, recover, history, survey,
    "migrate": async () => { await db.sync(); },
    "die after": (commits) => { commitsLeft = commits; },
  };
  const results = [];
  for (const [name, ...rest] of JSON.parse(calls)) results.push(await functions[name](...rest));
  console.log(JSON.stringify(results));
  await db.close();
}

main();
