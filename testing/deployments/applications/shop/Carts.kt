package shop

import dengine.api.service.Command
import dengine.api.service.ServiceFailedException
import dengine.machine.Service
import dengine.machine.Table
import dengine.testkit.service.ServiceTester

// Rows and keys are Kotlin data classes. The state and the commands are also records.

data class CartId(val customer: String, val number: Int)

sealed interface Payment

data class Card(val last4: String) : Payment

data object Cash : Payment

data class Cart(val items: List<String>, var count: Int, val payment: Payment?) {
  init {
    require(count >= 0) { "the count is negative" }
  }
}

data class NewCart(
  val items: List<String>,
  var count: Int,
  val payment: Payment?,
  val tags: Set<String> = setOf("old"),
  val prices: Map<String, Long> = emptyMap(),
)

@JvmRecord data class Carts(val byId: Table<CartId, Cart>)

@JvmRecord data class NewCarts(val byId: Table<CartId, NewCart>)

@JvmRecord data class Fill(val id: CartId, val items: List<String>) : Command<Cart>

@JvmRecord data class Spoil(val id: CartId) : Command<Cart>

fun main() {
  val first =
    ServiceTester.of(
      Service.transactional("carts", Carts::class.java)
        .command(Fill::class.java) { carts, fill, _ ->
          val payment = if (fill.items.isEmpty()) Cash else Card("1234")
          Cart(fill.items.toList(), fill.items.size, payment).also { carts.byId.put(fill.id, it) }
        }
        .command(Spoil::class.java) { carts, spoil, _ -> carts.byId.update(spoil.id) { it.apply { count = -1 } } }
    )
  val empty = CartId("ada", 1)
  val full = CartId("ada", 2)
  check(first.submit(Fill(empty, emptyList())) == Cart(emptyList(), 0, Cash))
  first.submit(Fill(full, listOf("tea", "milk")))
  check(runCatching { first.submit(Spoil(full)) }.exceptionOrNull() is ServiceFailedException)

  val second = first.deploy(Service.transactional("carts", NewCarts::class.java))
  val rows = second.read { carts -> carts.byId.rowsWith("ada").map { it.key() to it.value() } }
  check(rows == listOf(empty to NewCart(emptyList(), 0, Cash), full to NewCart(listOf("tea", "milk"), 2, Card("1234")))) { rows }
  println("  Kotlin's data classes work as keys, rows and results")
}
