//! The macro in which the types of the schema are declared. Each declaration gives a Rust type and its
//! [`Shape`](super::Shape).
//!
//! ```text
//! schema! {
//!     /// Documentation.
//!     sequence Status<'a> {              // a struct: id, Rust name, name in JSON, type, default
//!         0 category "category": StatusCategory,
//!         1 code "code": i32 = 7,
//!         2 version "version": i32 = 0; 1,  // 0 if the member is missing, 1 in `Status::default()`
//!     }
//!     envelope ControlMessage<'a> { ... }  // a struct that contains a choice, so it has no `Default`
//!     choice ControlChoice<'a> {         // an enum: id, name in JSON, variant and type. A member of an envelope
//!         0 "status" => Status(Status<'a>),
//!     }
//!     holder ClusterMessage<'a> { ... }  // a sequence that contains nothing but a choice, as an enum
//!     message NegotiationMessage<'a> { ... }  // the same, but JSON must start with the selected member
//!     enumeration ClientType {           // an integer with names
//!         E_UNKNOWN = 0,
//!     }
//! }
//! ```

/// Declares types.
macro_rules! schema {
    () => {};
    ($(#[$meta:meta])* $kind:ident $name:ident<$lt:lifetime> $body:tt $($rest:tt)*) => {
        $kind! { [$lt] [<$lt>] $(#[$meta])* $name $body }
        schema! { $($rest)* }
    };
    ($(#[$meta:meta])* $kind:ident $name:ident $body:tt $($rest:tt)*) => {
        $kind! { ['s] [] $(#[$meta])* $name $body }
        schema! { $($rest)* }
    };
}

/// The names of a member, as errors contain them.
macro_rules! at {
    ($name:ident $key:literal) => {
        const { &::codec_common::Field::new(crate::PROTOCOL, stringify!($name), $key) }
    };
}

/// The members or selections of a type as data.
macro_rules! members {
    ($name:ident $($id:literal $key:literal $type:ty),*) => {
        &[$(Member {
            id: $id,
            field: ::codec_common::Field::new(crate::PROTOCOL, stringify!($name), $key),
            shape: <$type as Part<'_>>::SHAPE,
        }),*]
    };
}

/// The default of a member.
macro_rules! default {
    ($type:ty) => {
        <$type as Part<'_>>::MISSING
    };
    ($type:ty, $missing:expr) => {
        $missing
    };
    ($type:ty, $missing:expr, $new:expr) => {
        $new
    };
}

macro_rules! sequence {
    (
        [$lt:lifetime] [$($generics:tt)*] $(#[$meta:meta])* $name:ident {
            $($(#[$doc:meta])* $id:literal $field:ident $key:literal: $type:ty
                $(= $missing:expr $(; $new:expr)?)?),* $(,)?
        }
    ) => {
        envelope! {
            [$lt] [$($generics)*] $(#[$meta])* $name {
                $($(#[$doc])* $id $field $key: $type $(= $missing)?),*
            }
        }

        impl $($generics)* Default for $name $($generics)* {
            fn default() -> Self {
                Self { $($field: default!($type $(, $missing $(, $new)?)?),)* }
            }
        }
    };
}

macro_rules! envelope {
    (
        [$lt:lifetime] [$($generics:tt)*] $(#[$meta:meta])* $name:ident {
            $($(#[$doc:meta])* $id:literal $field:ident $key:literal: $type:ty $(= $missing:expr)?),* $(,)?
        }
    ) => {
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq)]
        pub struct $name $($generics)* {
            $(
                $(#[$doc])*
                ///
                #[doc = concat!("In the schema: `", $key, "` (", $id, ").")]
                pub $field: $type,
            )*
        }

        impl<$lt> Part<$lt> for $name $($generics)* {
            const SHAPE: &'static Shape = &Shape::Sequence {
                name: stringify!($name),
                members: members!($name $($id $key $type),*),
            };
            const MISSING: Self = Self { $($field: default!($type $(, $missing)?),)* };

            fn read(&mut self, reader: &mut Reader<$lt>, element: &Element<$lt>) {
                *self = Self::MISSING;
                reader.elements(element, &mut |reader, member| match member.number {
                    $($id => self.$field.read(reader, member),)*
                    _ => reader.skip(member),
                });
            }

            fn put(&self, tag: u8, out: &mut dyn Sink) {
                out.open(tag);
                $(self.$field.put(MEMBER | $id, out);)*
                out.close();
            }
        }

        impl<$lt> Schema<$lt> for $name $($generics)* {
            const AT: ::codec_common::FieldRef = at!($name "");
        }
    };
}

/// An enum with a variant for each selection.
macro_rules! selections {
    (
        [$lt:lifetime] [$($generics:tt)*] $(#[$meta:meta])* $name:ident {
            $($(#[$doc:meta])* $id:literal $key:literal => $variant:ident($type:ty)),* $(,)?
        }
    ) => {
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq)]
        #[non_exhaustive]
        pub enum $name $($generics)* {
            $(
                $(#[$doc])*
                ///
                #[doc = concat!("In the schema: `", $key, "` (", $id, ").")]
                $variant($type),
            )*
        }

        impl<$lt> $name $($generics)* {
            const SELECTIONS: &'static [Member] = members!($name $($id $key $type),*);
            const FIRST: Self = selections!(@first $($variant $type),*);

            /// The name of the selection in the schema and in JSON.
            #[must_use]
            pub const fn name(&self) -> &'static str {
                match self {
                    $(Self::$variant(_) => $key,)*
                }
            }

            /// Reads the element around the selection. An unknown selection changes nothing.
            fn select(&mut self, reader: &mut Reader<$lt>, element: &Element<$lt>) {
                reader.elements(element, &mut |reader, member| match member.number {
                    $($id => {
                        let mut value = <$type>::MISSING;
                        value.read(reader, member);
                        *self = Self::$variant(value);
                    })*
                    _ => reader.skip(member),
                });
            }

            /// Writes the element around the selection.
            fn put_selection(&self, tag: u8, out: &mut dyn Sink) {
                out.open(tag);
                match self {
                    $(Self::$variant(value) => value.put(MEMBER | $id, out),)*
                }
                out.close();
            }
        }

        selections! { @from [$($generics)*] $name $($variant $type),* }
    };
    (@first $variant:ident $type:ty $(, $others:ident $other_types:ty)*) => {
        Self::$variant(<$type>::MISSING)
    };
    (@from $generics:tt $name:ident $($variant:ident $type:ty),*) => {
        $(selections! { @one $generics $name $variant $type })*
    };
    (@one [$($generics:tt)*] $name:ident $variant:ident $type:ty) => {
        impl $($generics)* From<$type> for $name $($generics)* {
            fn from(value: $type) -> Self {
                Self::$variant(value)
            }
        }
    };
}

macro_rules! choice {
    ([$lt:lifetime] [$($generics:tt)*] $(#[$meta:meta])* $name:ident $body:tt) => {
        selections! { [$lt] [$($generics)*] $(#[$meta])* $name $body }

        impl<$lt> Part<$lt> for $name $($generics)* {
            const SHAPE: &'static Shape = &Shape::Choice {
                name: stringify!($name),
                selections: Self::SELECTIONS,
                is_first: false,
            };
            const MISSING: Self = Self::FIRST;

            fn read(&mut self, reader: &mut Reader<$lt>, element: &Element<$lt>) {
                self.select(reader, element);
            }

            fn put(&self, tag: u8, out: &mut dyn Sink) {
                self.put_selection(tag, out);
            }
        }
    };
}

macro_rules! holder {
    ($lt:tt $generics:tt $(#[$meta:meta])* $name:ident $body:tt) => {
        holder! { @ false $lt $generics $(#[$meta])* $name $body }
    };
    (
        @ $is_first:literal [$lt:lifetime] [$($generics:tt)*] $(#[$meta:meta])* $name:ident $body:tt
    ) => {
        selections! { [$lt] [$($generics)*] $(#[$meta])* $name $body }

        impl<$lt> Part<$lt> for $name $($generics)* {
            const SHAPE: &'static Shape = &Shape::Sequence {
                name: stringify!($name),
                members: &[Member {
                    id: 0,
                    field: *Self::AT,
                    shape: &Shape::Choice {
                        name: stringify!($name),
                        selections: Self::SELECTIONS,
                        is_first: $is_first,
                    },
                }],
            };
            const MISSING: Self = Self::FIRST;

            fn read(&mut self, reader: &mut Reader<$lt>, element: &Element<$lt>) {
                reader.elements(element, &mut |reader, member| match member.number {
                    0 => self.select(reader, member),
                    _ => reader.skip(member),
                });
            }

            fn put(&self, tag: u8, out: &mut dyn Sink) {
                out.open(tag);
                self.put_selection(MEMBER, out);
                out.close();
            }
        }

        impl<$lt> Schema<$lt> for $name $($generics)* {
            const AT: ::codec_common::FieldRef = at!($name "");
        }
    };
}

macro_rules! message {
    ($lt:tt $generics:tt $(#[$meta:meta])* $name:ident $body:tt) => {
        holder! { @ true $lt $generics $(#[$meta])* $name $body }
    };
}

macro_rules! enumeration {
    (
        $lt:tt $generics:tt $(#[$meta:meta])* $name:ident {
            $($(#[$doc:meta])* $variant:ident = $value:literal),* $(,)?
        }
    ) => {
        ::codec_common::open_enum! {
            $(#[$meta])*
            #[derive(Default)]
            $name: i32 { $($(#[$doc])* $variant = $value),* }
        }

        impl<'a> Part<'a> for $name {
            const SHAPE: &'static Shape = &Shape::Enumeration {
                name: stringify!($name),
                values: &[$((stringify!($variant), $value)),*],
            };
            const MISSING: Self = Self(0);

            fn read(&mut self, reader: &mut Reader<'a>, element: &Element<'a>) {
                self.0.read(reader, element);
            }

            fn put(&self, tag: u8, out: &mut dyn Sink) {
                self.0.put(tag, out);
            }
        }
    };
}

/// Names that the declarations use.
pub(super) use {
    super::Schema,
    super::ber::{Element, MEMBER, Reader, Sink},
    super::part::Part,
    super::shape::{Member, Shape},
    at, choice, default, enumeration, envelope, holder, members, message, schema, selections, sequence,
};
