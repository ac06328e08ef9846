//! Lets a server and its clients share one definition of a type, although each needs a Rust type of its own.
//!
//! A server's public types have constructors that take its internal state, and Rust allows these only in the crate that defines the type.
//! They also have `&'static str` fields, into which a client can't deserialize. A type with neither is an ordinary item of this crate.

/// Defines types for clients, which also get the given derive. Exports the macro `$name`, which defines the same types in a server.
///
/// The aliases in [`crate::fields`] have a different meaning on each side. The server must import all other names that the types use.
///
/// A client's type can't gain a field after its release. The server passes later fields of the first struct as the arguments of `$name`.
/// [`crate::orders`] does the same after `@complete`, and gets a client's types that may gain fields.
macro_rules! declare {
    ($name:ident, $derive:meta; $(#[$($meta:tt)*])* pub struct $first:ident { $($fields:tt)* } $($item:item)*) => {
        declare!(@open ($) $name, $derive; [$(#[$($meta)*])* pub struct $first] { $($fields)* } $($item)*);
    };
    (@open ($d:tt) $name:ident, $derive:meta; [$($head:tt)*] { $($fields:tt)* } $($item:item)*) => {
        #[$derive] $($head)* { $($fields)* }
        $(#[$derive] $item)*

        #[doc(hidden)]
        #[macro_export]
        macro_rules! $name {
            (@complete [$d($d attribute:tt)*] $d($d later:tt)*) => {
                $d($d attribute)* #[$derive] #[non_exhaustive] $($head)* { $($fields)* $d($d later)* }
                $(#[$derive] #[non_exhaustive] $item)*
            };
            ($d($d later:tt)*) => {
                #[allow(unused_imports, reason = "not every type uses an alias")]
                use $crate::fields::server::*;

                $($head)* { $($fields)* $d($d later)* }
                $($item)*
            };
        }
    };
    ($name:ident, $derive:meta; $($item:item)*) => {
        $(#[$derive] $item)*

        #[doc(hidden)]
        #[macro_export]
        macro_rules! $name {
            () => {
                #[allow(unused_imports, reason = "not every type uses an alias")]
                use $crate::fields::server::*;

                $($item)*
            };
        }
    };
}
